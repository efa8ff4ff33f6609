package buildcache

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/outfile"
)

// maxAge is how long a store keeps an entry after it was written.
const maxAge = 30 * 24 * time.Hour

// Store is a directory of JSON values. Several processes can use it concurrently.
type Store struct{ dir string }

// Open creates the directory if necessary, and removes its old entries.
func Open(dir string) (Store, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return Store{}, err
	}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > maxAge {
			_ = os.Remove(filepath.Join(dir, entry.Name())) // Another process may have removed it.
		}
	}
	return Store{dir}, err
}

// Get reads the value of a key, and reports whether the store has a valid one.
func (s Store) Get(key string, value any) bool {
	text, err := os.ReadFile(s.file(key))
	return err == nil && json.Unmarshal(text, value) == nil
}

// Put stores the value of a key.
func (s Store) Put(key string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return outfile.Write(s.file(key), text)
}

func (s Store) file(key string) string {
	return filepath.Join(s.dir, fmt.Sprintf("%x.json", sha256.Sum256([]byte(key))))
}
