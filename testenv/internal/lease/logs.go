package lease

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/system/directory"
	"github.com/brokerfault/brokerfault/testenv/internal/system/logfile"
)

// MaxTrialLog is how much a trial reads of a broker's log, to which all other trials add as well.
const MaxTrialLog = 256 << 10

// trimmedLog is how much of a broker's log outlasts episodes. It has room for a trial's part and a thread dump.
const trimmedLog = 2 << 20

// LogDir returns the directory with the logs of the nodes.
func (l *Lease) LogDir() string { return l.logDir }

// LogFrom returns the length that a node's log had when the holder got the cluster.
func (l *Lease) LogFrom(n runtime.Node) int64 { return l.logFrom[n.Name()] }

// LogStart returns where the part of a node's log begins that the holder reads.
func (l *Lease) LogStart(n runtime.Node) int64 {
	if l.set.o.Case.IsTrial() {
		return max(l.LogFrom(n), logfile.Size(n.LogFile())-MaxTrialLog)
	}
	return max(l.LogFrom(n), logfile.Start(n.LogFile()))
}

// TrimLogs frees the disk space of all but the ends of the logs. Once the clusters have started, any goroutine may call it.
func (s *Set) TrimLogs() {
	for _, l := range s.leases {
		for _, n := range l.whole.nodes {
			logfile.Trim(n.LogFile(), trimmedLog)
		}
	}
}

// outOfSpace has the texts of ENOSPC and EDQUOT in the brokers' logs.
var outOfSpace = []string{"No space left on device", "Disk quota exceeded"}

// FullDisk returns an error if a disk is full that should not be: that of this machine's temporary files, where brokers
// write their logs and, as processes, their data, or that of a container's data. Nobody can be judged then.
func (s *Set) FullDisk() error {
	if err := directory.Temp().CheckWrite(); directory.IsFull(err) {
		return err
	}
	for _, l := range s.leases {
		// A test that limits the data wants to see the disk full.
		if slices.ContainsFunc(l.plan.Nodes, func(n broker.Node) bool { return n.DataLimit > 0 }) {
			continue
		}
		for _, n := range l.whole.nodes {
			log, _ := logfile.ReadFrom(n.LogFile(), l.LogStart(n)) // Without a log there is no evidence.
			if i := slices.IndexFunc(outOfSpace, func(text string) bool { return strings.Contains(log, text) }); i >= 0 {
				return fmt.Errorf("the disk that %s writes to was full, as its log says (%s): make room there", n.Name(), outOfSpace[i])
			}
		}
	}
	return nil
}

// Diagnose returns the kind and the text of an error that has ended the holder. A full disk explains any other error.
func (s *Set) Diagnose(err error) (kind evidence.ReasonKind, reason string) {
	if directory.IsFull(err) {
		return evidence.DiskFull, err.Error()
	}
	if full := s.FullDisk(); full != nil {
		return evidence.DiskFull, fmt.Sprintf("%v; %v", full, err)
	}
	if u, is := errors.AsType[*evidence.UnprovenError](err); is {
		return u.Kind, err.Error()
	}
	return evidence.BadScenario, err.Error()
}
