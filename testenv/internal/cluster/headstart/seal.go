package headstart

import (
	"encoding/json"
	"os"
	"time"
)

// sealSuffix ends the name of the file that records the size and time of another file when that
// was saved.
const sealSuffix = ".seal"

type seal struct {
	Size  int64     `json:"size"`
	MTime time.Time `json:"mtime"`
}

// seal records the size and time of a complete file.
func (s Store) seal(name string) error {
	info, err := os.Stat(s.path(name))
	if err != nil {
		return err
	}
	text, err := json.Marshal(seal{Size: info.Size(), MTime: info.ModTime()})
	if err != nil {
		return err
	}
	return s.write(name+sealSuffix, text)
}

// sealed reports whether a file exists and is unchanged since it was saved.
func (s Store) sealed(name string) bool {
	text, err := os.ReadFile(s.path(name + sealSuffix))
	if err != nil {
		return false
	}
	var kept seal
	if json.Unmarshal(text, &kept) != nil {
		return false
	}
	info, err := os.Stat(s.path(name))
	return err == nil && info.Size() == kept.Size && info.ModTime().Equal(kept.MTime)
}
