package lease

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/directory"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/logfile"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// MaxTrialLog is how many bytes one trial of a sweep reads from the end of a broker's log, which all trials share.
const MaxTrialLog = 256 << 10

// trimmedLog is how many bytes of a broker's log TrimLogs keeps. That is enough for MaxTrialLog and a thread dump.
const trimmedLog = 2 << 20

// LogDir returns the directory with the logs of the nodes.
func (l *Lease) LogDir() string { return l.logDir }

// LogFrom returns the length of a node's log at the start of the lease.
func (l *Lease) LogFrom(n runtime.Node) int64 { return l.logFrom[n.Name()] }

// LogReady returns the length of a node's log when the cluster was ready for the lease's holder.
func (l *Lease) LogReady(n runtime.Node) int64 { return l.logReady[n.Name()] }

// LogRestart returns the length of a node's log when the lease's holder last restarted it, or zero.
func (l *Lease) LogRestart(n runtime.Node) int64 {
	if at := l.state.logAtStart(n.Name()); at >= l.LogReady(n) {
		return at
	}
	return 0
}

// HasBeenDown reports whether the lease's holder has restarted a node, or keeps it down now.
func (l *Lease) HasBeenDown(n runtime.Node) bool {
	return l.LogRestart(n) > 0 || l.Down(n.Name()) && !l.IsAbsent(n.Name())
}

func (l *Lease) logSizes() map[string]int64 {
	sizes := map[string]int64{}
	for _, n := range l.members {
		sizes[n.Name()] = logfile.Size(n.LogFile())
	}
	return sizes
}

// LogStart returns the offset from which the lease's holder reads a node's log.
func (l *Lease) LogStart(n runtime.Node) int64 {
	if l.set.o.Case.Generated().IsOneOfMany {
		return max(l.LogFrom(n), logfile.Size(n.LogFile())-MaxTrialLog)
	}
	return max(l.LogFrom(n), logfile.Start(n.LogFile()))
}

// TrimLogs frees disk space by discarding all but the end of each log. Once the clusters have started, any goroutine may
// call it.
func (s *Set) TrimLogs() {
	for _, l := range s.leases {
		for _, n := range l.whole.nodes {
			logfile.Trim(n.LogFile(), trimmedLog)
		}
	}
}

// outOfSpace lists the messages with which the brokers log ENOSPC and EDQUOT.
var outOfSpace = []string{"No space left on device", "Disk quota exceeded"}

// FullDisk returns an error if a disk is unexpectedly full, in which case no verdict is possible. It checks the disks of
// the containers' data, and this machine's temporary directory, which holds the brokers' logs and, in the process
// runtime, their data.
func (s *Set) FullDisk() error {
	if err := directory.Temp().CheckWrite(); directory.IsFull(err) {
		return err
	}
	for _, l := range s.leases {
		// A test that sets a data limit expects the disk to fill up.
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

// Diagnose classifies and describes the error that ended a test or faultgate up. If a disk is full, Diagnose reports that
// as the cause, whatever the error is.
func (s *Set) Diagnose(err error) (kind evidence.ReasonKind, reason string) {
	if directory.IsFull(err) {
		return evidence.DiskFull, err.Error()
	}
	if full := s.FullDisk(); full != nil {
		return evidence.DiskFull, fmt.Sprintf("%v; %v", full, err)
	}
	if u, is := errors.AsType[*evidence.EnvironmentError](err); is {
		return u.Kind, err.Error()
	}
	return evidence.BadScenario, err.Error()
}
