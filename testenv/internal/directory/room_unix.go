//go:build unix

package directory

import (
	"fmt"
	"math"
	"syscall"
)

// Room returns the free space of the directory's file system.
func (d Directory) Room() (Room, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(d.existing(), &s); err != nil {
		return Room{}, fmt.Errorf("get the free space of %s: %w", d.Path, err)
	}
	room := Room{Bytes: s.Bavail * uint64(s.Bsize), Files: s.Ffree}
	if s.Files == 0 {
		room.Files = math.MaxUint64
	}
	return room, nil
}
