package testenv

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/system/directory"
)

// outOfSpace is what the brokers' logs have of a write that the system refused for want of
// room (ENOSPC, EDQUOT).
var outOfSpace = []string{"No space left on device", "Disk quota exceeded"}

// fullDisk returns the error of a disk that is full and should not be: that of this machine's
// temporary files, where brokers write their logs and, as processes, their data, or the one
// that a container has its data on. Neither client nor broker can be judged then.
func (e *Env) fullDisk() error {
	if err := directory.Temp().CheckWrite(); directory.IsFull(err) {
		return err
	}
	for _, b := range e.brokers {
		// Whoever limits the data wants to see the disk full.
		if slices.ContainsFunc(b.plan.nodes, func(n broker.Node) bool { return n.DataLimit > 0 }) {
			continue
		}
		for _, n := range b.nodes {
			if line := findIn(n.LogFile(), e.logStart(n.LogFile(), b.logFrom[n.Name()]), outOfSpace); line != "" {
				return fmt.Errorf("the disk that %s writes to was full, as its log says (%s): make room there", n.Name(), line)
			}
		}
	}
	return nil
}

// toldFull reports whether one of the arguments of a message is the error of a full disk.
func toldFull(args []any) bool {
	return slices.ContainsFunc(args, func(a any) bool {
		err, is := a.(error)
		return is && directory.IsFull(err)
	})
}

// findIn returns one of the texts that a file contains after an offset, or "".
func findIn(path string, from int64, texts []string) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	text, err := io.ReadAll(io.NewSectionReader(f, from, 1<<30))
	if err != nil {
		return ""
	}
	for _, want := range texts {
		if bytes.Contains(text, []byte(want)) {
			return want
		}
	}
	return ""
}
