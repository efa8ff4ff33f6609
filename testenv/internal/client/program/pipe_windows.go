package program

import "errors"

// This file only lets importers compile: no test starts a program on Windows.

func makePipe(string) error { return errors.ErrUnsupported }

type rawPipe int

func openRawPipe(string) (rawPipe, error) { return 0, errors.ErrUnsupported }
func (rawPipe) read([]byte) int           { return 0 }
func (rawPipe) write([]byte) int          { return 0 }
func (rawPipe) close()                    {}
