package doctor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/system/directory"
)

// judgeTemp checks the directory that brokers run in. With containers it has only the logs.
func (m *machine) judgeTemp(ctx context.Context, r *Report) {
	const name = "temporary directory"
	d := directory.Temp()
	checks := []func() error{d.CheckName, d.CheckWrite}
	if r.Runtime != auto.Container {
		checks = append(checks, func() error { return d.CheckExecute(ctx) })
	}
	if refused(r, name, Missing, checks...) {
		return
	}
	judgeRoom(r, name, d)
}

// judgeBuild checks the directory in which go test runs the tests.
func (m *machine) judgeBuild(ctx context.Context, r *Report) {
	const name = "build directory"
	d := directory.Build(m.goTmpDir)
	if d.Path == os.TempDir() && r.Checks[len(r.Checks)-1].Status == Missing {
		return // the same directory has just been rejected
	}
	if refused(r, name, Missing, d.CheckWrite, func() error { return d.CheckExecute(ctx) }) {
		return
	}
	if d.Path == os.TempDir() {
		r.add(name, OK, d.Path+": go test can run test programs there", "")
		return
	}
	judgeRoom(r, name, d)
}

func (m *machine) judgeCache(r *Report) {
	if m.settings.Cache == "" {
		return // the check of the settings reports the reason
	}
	d := directory.Cache(m.settings.Cache)
	if r.Runtime != auto.Container && refused(r, "cache", Missing, d.CheckClassPath) {
		return
	}
	// A cache that has all jars need not be writable.
	if refused(r, "cache", lacking(!m.allCached()), d.CheckName, d.CheckWrite) {
		return
	}
	var bytes int64
	var names []string
	held := (&dist.Cache{Dir: d.Path}).Contents()
	for _, h := range held {
		bytes += h.Bytes
		names = append(names, h.Name)
	}
	finding := d.Path + ": empty"
	if len(held) > 0 {
		finding = fmt.Sprintf("%s: %d distributions, %s: %s", d.Path, len(held), directory.Size(bytes), strings.Join(names, ", "))
	}
	r.add("cache", OK, finding, "")
	judgeRoom(r, "disk of the cache", d)
}

// judgeEngineDisk checks the disk of containers and images, if it belongs to this machine.
func (m *machine) judgeEngineDisk(r *Report) {
	if m.noEngine != nil || m.engine.Root == "" {
		return
	}
	if _, err := os.Stat(m.engine.Root); err != nil {
		return
	}
	judgeRoom(r, "disk of the engine", directory.Directory{Path: m.engine.Root})
}

// refused reports whether a check fails, and adds the first problem to the report.
func refused(r *Report, name string, s Status, checks ...func() error) bool {
	for _, check := range checks {
		err := check()
		if err == nil {
			continue
		}
		if p, is := errors.AsType[*directory.Problem](err); is {
			r.add(name, s, p.Finding, p.Remedy)
		} else {
			r.add(name, s, err.Error(), "")
		}
		return true
	}
	return false
}

func judgeRoom(r *Report, name string, d directory.Directory) {
	room, err := d.Room()
	if err != nil {
		r.add(name, Warn, err.Error(), "")
		return
	}
	remedy := "make room there"
	if d.Setting != "" {
		remedy += ", or set " + d.Setting + " to a directory with room"
	}
	finding := d.Path + ": " + room.String()
	switch {
	case !room.Covers(directory.Least):
		r.add(name, Missing, finding+"; a run takes "+directory.Least.Needed()+" at least", remedy)
	case !room.Covers(directory.Enough):
		r.add(name, Warn, finding+"; three brokers take up to "+directory.Enough.Needed(), remedy)
	default:
		r.add(name, OK, finding+"; three brokers take up to "+directory.Enough.Needed(), "")
	}
}
