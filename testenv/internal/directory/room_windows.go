package directory

import "errors"

// Room is not available on Windows, where no broker runs.
func (Directory) Room() (Room, error) { return Room{}, errors.ErrUnsupported }
