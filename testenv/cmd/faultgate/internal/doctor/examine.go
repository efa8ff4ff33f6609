package doctor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/catalogue"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/system/directory"
)

// Examine checks this machine.
func Examine(ctx context.Context) *Report {
	m := look(ctx)
	r := &Report{}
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
	m.judgeBuild(ctx, r)
	judgeMemory(r, m.engine.Memory)
	judgePorts(ctx, r)
	m.judgeSessions(ctx, r)
	r.Fit = !slices.ContainsFunc(r.Checks, func(c Check) bool { return c.Status == Missing })
	return r
}

func (m *machine) judgeSettings(r *Report) {
	if m.wrong != nil {
		r.add("settings", Missing, m.wrong.Error(), "unset or correct these variables; docs/reference/settings.md has the table of settings")
		return
	}
	finding := "none set"
	if set := settings.InForce(os.Environ()); len(set) > 0 {
		finding = strings.Join(set, " ")
	}
	s := m.settings
	r.add("settings", OK, fmt.Sprintf("%s; brokers: kafka %s, pulsar %s, rocketmq %s", finding, s.Kafka, s.Pulsar, s.RocketMQ), "")
}

func (m *machine) judgeGo(r *Report) {
	if m.goTool.err != nil {
		r.add("go", Missing, m.goTool.err.Error(), "install Go 1.26 or newer and put it in PATH")
		return
	}
	r.add("go", OK, m.goTool.version+", "+m.goTool.path, "")
}

// judgeRuntime reports where brokers would run, and why.
func (m *machine) judgeRuntime(r *Report) {
	const remedy = "start Docker, or install Java 17 or newer and Maven (Debian: openjdk-17-jre-headless, maven)"
	set := m.settings.Runtime
	if set != auto.Auto {
		r.Runtime = set
		r.add("runtime", OK, set+", by BROKERFAULT_BACKEND; "+m.ofAuto(), "")
		return
	}
	chosen, err := auto.Choose(m.noEngine, m.noProcesses())
	r.Runtime = chosen
	if err != nil {
		r.add("runtime", Missing, m.ofAuto(), remedy)
		return
	}
	r.add("runtime", OK, m.ofAuto(), "")
}

// ofAuto returns the runtime that auto selects here.
func (m *machine) ofAuto() string {
	chosen, err := auto.Choose(m.noEngine, m.noProcesses())
	switch {
	case err != nil:
		return "auto finds nowhere to run a broker: no engine, and not both of Java 17 and Maven"
	case chosen == auto.Container:
		return "auto uses containers: an engine responds"
	}
	return "auto uses processes: no engine responds, and Java and Maven are installed"
}

func (m *machine) noProcesses() error {
	if m.noJava != nil {
		return m.noJava
	}
	if errors.Is(m.maven.err, dist.ErrNoMaven) {
		return m.maven.err
	}
	return nil
}

// lacking returns the status of something that is missing: Warn if the chosen runtime does not
// need it.
func lacking(needed bool) Status {
	if needed {
		return Missing
	}
	return Warn
}

func (m *machine) judgeEngine(r *Report) {
	if m.noEngine != nil {
		r.add("engine", lacking(r.Runtime != auto.Process), m.noEngine.Error(), "")
		return
	}
	r.add("engine", OK, fmt.Sprintf("%s at %s, found by %s", m.engine.Version, m.engine.Host, m.engine.FoundBy), "")
}

func (m *machine) judgeJava(r *Report) {
	if m.noJava != nil {
		r.add("java", lacking(r.Runtime != auto.Container), m.noJava.Error(), "")
		return
	}
	r.add("java", OK, m.java.Version+", "+m.java.Path, "")
}

// judgeMaven checks for Maven, which is not needed if all jars are in the cache, or if an engine
// can run Maven in an image.
func (m *machine) judgeMaven(r *Report) {
	remedy := "install Maven 3.6 or newer (Debian: maven)"
	if !errors.Is(m.maven.err, dist.ErrNoMaven) {
		remedy = "mvn was found but fails: fix the error that it reports"
	}
	switch {
	case m.maven.err == nil:
		r.add("maven", OK, m.maven.version+", "+m.maven.path, "")
	case r.Runtime == auto.Container:
		r.add("maven", Warn, m.maven.err.Error()+"; jars come from a build stage with the image "+dist.DefaultMavenImage, remedy)
	default:
		r.add("maven", lacking(!m.allCached()), m.maven.err.Error()+"; only what is in the cache can run", remedy)
	}
}

// allCached reports whether the cache has the broker versions of the settings.
func (m *machine) allCached() bool {
	cache := dist.Cache{Dir: m.settings.Cache}
	for _, version := range m.settings.Brokers() {
		bill, err := catalogue.Jars(version.Broker, version.Version)
		if err != nil || !cache.Has(bill) {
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
		status, finding = Warn, base+" is not there; the first run pulls it"
	}
	r.add("base image", status, finding, "")
	built := "no broker image is built yet"
	if len(m.engine.Images) > 0 {
		built = fmt.Sprintf("%d broker images, %s", len(m.engine.Images), directory.Size(m.engine.ImageBytes))
	}
	r.add("images", OK, built, "")
}
