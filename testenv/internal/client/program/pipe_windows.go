package program

import "errors"

// makePipe only lets importers compile: no test starts a program on Windows.
func makePipe(string) error { return errors.ErrUnsupported }
