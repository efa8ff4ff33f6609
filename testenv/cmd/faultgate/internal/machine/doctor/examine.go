// Package doctor checks whether this machine has everything that a run needs, and reports what is
// missing and how to get it. It starts no broker and leaves nothing behind. Each check has a
// timeout, so that an engine that hangs is reported.
package doctor

import (
	"context"
	"errors"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/catalogue"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime/container"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/directory"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/platform"
)

// Examine checks this machine.
func Examine(ctx context.Context) *Report {
	m := look(ctx)
	r := &Report{WithoutGo: errors.Is(m.goTool.err, exec.ErrNotFound)}
	m.judgeSettings(r)
	m.judgeGo(r)
	m.judgeRuntime(r)
	m.judgeEngine(r)
	m.judgeJava(r)
	m.judgeMaven(r)
	m.judgeImages(r)
	m.judgeCache(r)
	m.judgeEngineDisk(r)
	m.judgeTemp(ctx, r)
	if !r.WithoutGo {
		m.judgeBuild(ctx, r)
	}
	judgeMemory(r, platform.OwnLimits().Memory, m.engine.Memory)
	judgeCPUs(r, platform.OwnLimits().CPUs)
	judgePorts(ctx, r)
	m.judgeSessions(ctx, r)
	r.Fit = !slices.ContainsFunc(r.Checks, func(c Check) bool { return c.Status == Missing })
	return r
}

func (m *machine) judgeSettings(r *Report) {
	if m.badSettings != nil {
		r.add("settings", Missing, m.badSettings.Error(),
			"unset or correct these variables; docs/reference/settings.md has the table of settings")
		return
	}
	finding := "none set"
	if set := settings.InForce(os.Environ()); len(set) > 0 {
		finding = strings.Join(set, " ")
	}
	s := m.settings
	r.add("settings", OK, fmt.Sprintf("%s; brokers: kafka %s, pulsar %s, rocketmq %s", finding, s.Kafka, s.Pulsar, s.RocketMQ), "")
}

// oldestGo is the version in go.mod, as the go command names it.
const oldestGo = "go" + gocmd.OldestGo

// InstallGo is the remedy for a machine without Go.
const InstallGo = "install " + oldestGo + " or newer; audit, service and up work without it"

var goVersion = regexp.MustCompile(`go1\.[0-9a-z.]+`)

func (m *machine) judgeGo(r *Report) {
	const remedy = "install " + oldestGo + " or newer and put it in PATH"
	if m.goTool.err != nil {
		r.add("go", statusIfLacking(!r.WithoutGo), m.goTool.err.Error(), InstallGo)
		return
	}
	finding := m.goTool.version + ", " + m.goTool.path
	switch found := goVersion.FindString(m.goTool.version); {
	case found == "" || version.Compare(found, oldestGo) >= 0:
		r.add("go", OK, finding, "")
	case version.Compare(found, "go1.21") < 0: // It cannot download a toolchain.
		r.add("go", Missing, finding+"; the tests need "+oldestGo, remedy)
	case strings.HasSuffix(m.toolchain, "auto"):
		r.add("go", Warn, finding+"; it has to download "+oldestGo+" for the tests", "")
	default:
		r.add("go", Missing, finding+"; the tests need "+oldestGo+", and GOTOOLCHAIN is "+m.toolchain, remedy+", or set GOTOOLCHAIN=auto")
	}
}

func (m *machine) judgeRuntime(r *Report) {
	installJava := fmt.Sprintf("install Java %d and Maven %s", dist.SupportedJava, dist.SupportedMaven)
	chosen, err := m.choose()
	switch set := m.settings.Runtime; {
	case set != auto.Auto:
		chosen = set
		r.add("runtime", OK, set+", by BROKERFAULT_BACKEND; "+m.ofAuto(), "")
	case err != nil && m.isExposed():
		r.add("runtime", Missing, m.ofAuto(), "set BROKERFAULT_BACKEND=container if you trust those hosts, or "+installJava)
	case err != nil:
		r.add("runtime", Missing, m.ofAuto(), "fix the container engine as its row describes, or "+installJava)
	default:
		r.add("runtime", OK, m.ofAuto(), "")
	}
	r.Runtime = chosen
}

// ofAuto returns a sentence that says which runtime auto selects here, and why.
func (m *machine) ofAuto() string {
	chosen, err := m.choose()
	switch {
	case err != nil && m.isExposed():
		return "auto cannot run a broker: other hosts could reach the engine's containers, and there is no usable Java"
	case m.isExposed():
		return "auto uses processes: other hosts could reach the engine's containers, and Java is installed"
	case err != nil:
		return "auto cannot run a broker: there is no container engine, and no usable Java"
	case chosen == auto.Container:
		return "auto uses containers: an engine responds"
	case m.noEngine == nil:
		return "auto uses processes: Java and Maven are installed, and the engine is not local"
	}
	return "auto uses processes: no engine responds, and Java is installed"
}

func (m *machine) isExposed() bool { return m.noEngine == nil && m.engine.Route.Exposed }

func (m *machine) choose() (string, error) {
	found := auto.Machine{Route: m.engine.Route, NoEngine: m.noEngine, NoJava: m.noJava}
	if dist.PrefersIsolatedMaven(m.maven.err) {
		found.NoMaven = m.maven.err
	}
	return found.Choose()
}

// statusIfLacking returns the status of something that is absent: Missing if a run needs it, and otherwise Warn.
func statusIfLacking(needed bool) Status {
	if needed {
		return Missing
	}
	return Warn
}

func (m *machine) judgeEngine(r *Report) {
	if m.noEngine != nil {
		r.add("engine", statusIfLacking(r.Runtime != auto.Process), m.noEngine.Error(), "")
		return
	}
	r.add("engine", OK, fmt.Sprintf("%s at %s, found by %s", m.engine.Version, m.engine.Host, m.engine.FoundBy), "")
	if r.Runtime != auto.Container {
		return
	}
	status := OK
	if m.engine.Route.Exposed {
		status = Warn
	}
	r.add("route", status, m.engine.Route.String(), "")
}

func (m *machine) judgeJava(r *Report) {
	if m.noJava != nil {
		r.add("java", statusIfLacking(r.Runtime != auto.Container), m.noJava.Error(), "")
		return
	}
	for _, wanted := range m.settings.Brokers() {
		distribution, _ := catalogue.Jars(wanted.Broker, wanted.Version) // An image has its own Java.
		if err := m.java.Runs(distribution); err != nil {
			r.add("java", statusIfLacking(r.Runtime != auto.Container), err.Error(), "")
			return
		}
	}
	finding := m.java.Version + ", " + m.java.Path
	if m.java.Major < dist.SupportedJava && r.Runtime == auto.Process {
		finding += fmt.Sprintf("; it is used, but the brokers are tested on Java %d", dist.SupportedJava)
		r.add("java", Warn, finding, fmt.Sprintf("install Java %d, and put it first in PATH", dist.SupportedJava))
		return
	}
	r.add("java", OK, finding, "")
}

// judgeMaven checks for Maven, which is not needed if all jars are in the cache, or if an engine
// can run Maven in an image.
func (m *machine) judgeMaven(r *Report) {
	installed := m.maven.path != ""
	remedy := dist.InstallMaven
	if installed {
		remedy = "mvn was found but is unusable: fix the error that it reports"
	}
	inContainer := "Maven runs in a container of the image " + container.MavenImage
	switch {
	case m.maven.err == nil:
		r.add("maven", OK, "Apache Maven "+m.maven.version+", "+m.maven.path, "")
	case r.Runtime == auto.Container && !installed:
		r.add("maven", OK, "not installed; "+inContainer, "")
	case r.Runtime == auto.Container:
		r.add("maven", Warn, m.maven.err.Error()+"; if it fails, "+inContainer, "")
	case errors.Is(m.maven.err, dist.ErrOldMaven):
		r.add("maven", Warn, m.maven.err.Error()+"; it is used, and usually works", dist.InstallMaven)
	default:
		r.add("maven", statusIfLacking(!m.allCached()), m.maven.err.Error()+"; only what is in the cache can run", remedy)
	}
}

// allCached reports whether the cache has the broker versions of the settings.
func (m *machine) allCached() bool {
	cache := dist.Cache{Dir: m.settings.Cache}
	for _, version := range m.settings.Brokers() {
		all, err := catalogue.All(version.Broker, version.Version)
		if err != nil || slices.ContainsFunc(all, func(d dist.Distribution) bool { return !cache.Has(d) }) {
			return false
		}
	}
	return true
}

func (m *machine) judgeImages(r *Report) {
	if m.noEngine != nil {
		return
	}
	base := m.settings.BaseImage
	status, finding := OK, base+" is there"
	if !m.engine.Base {
		status = Warn
		finding = base + " is missing; the first run pulls it"
	}
	r.add("base image", status, finding, "")
	built := "no broker image is built yet"
	if len(m.engine.Images) > 0 {
		built = fmt.Sprintf("%d broker images, %s", len(m.engine.Images), directory.Size(m.engine.ImageBytes))
	}
	r.add("images", OK, built, "")
}
