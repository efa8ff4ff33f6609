package dist

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
)

// ErrNoMaven is returned if there is no mvn to run.
var ErrNoMaven = errors.New("maven is not on this machine")

// FindMaven returns the mvn that a cache runs by default. It returns ErrNoMaven if this machine
// has none.
func FindMaven() (string, error) { return findMaven("mvn") }

func (c *Cache) findMaven() (string, error) {
	if c.isolated {
		return "mvn", nil
	}
	return findMaven(cmp.Or(c.Maven, "mvn"))
}

func findMaven(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("%w (%w): install Maven 3.6 or newer, or let Docker do it with BROKERFAULT_BACKEND=container",
			ErrNoMaven, err)
	}
	return filepath.Abs(path)
}

// lockOfMaven returns the file to lock while Maven runs. Maven 3 does not protect its local repository against a second
// Maven, and the packages of one test run start at the same time. All of a user's caches share that repository, so the
// lock is in ~/.m2, or in the cache if ~/.m2 is not writable.
func (c *Cache) lockOfMaven() string {
	if c.mavenLock != "" {
		return c.mavenLock
	}
	if self, err := user.Current(); err == nil { // Java also ignores HOME
		path := filepath.Join(self.HomeDir, ".m2", "brokerfault.lock")
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err == nil {
			if file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644); err == nil {
				_ = file.Close()
				return path
			}
		}
	}
	return filepath.Join(c.jarsDir(), "maven.lock")
}
