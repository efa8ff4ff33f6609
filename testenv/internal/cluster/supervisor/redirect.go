package supervisor

import (
	"errors"
	"os"
	"os/exec"
)

// redirect opens the standard files of a request. closeFiles is valid even after an error.
func redirect(cmd *exec.Cmd, r request) (closeFiles func(), err error) {
	var files []*os.File
	open := func(name string, flags int) *os.File {
		f, failed := os.OpenFile(name, flags, 0o644)
		files, err = append(files, f), errors.Join(err, failed)
		return f
	}
	log := open(r.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY)
	cmd.Stdout, cmd.Stderr = log, log
	if r.Stdout != "" {
		cmd.Stdout = open(r.Stdout, os.O_APPEND|os.O_WRONLY)
	}
	if r.Stdin != "" {
		cmd.Stdin = open(r.Stdin, os.O_RDONLY)
	}
	return func() {
		for _, f := range files {
			_ = f.Close()
		}
	}, err
}
