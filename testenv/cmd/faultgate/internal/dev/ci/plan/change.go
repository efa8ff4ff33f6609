package main

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

type change struct {
	files []string
	// gomods maps the directory of each module with clients to its go.mod.
	gomods map[string]gomods
}

type gomods struct{ base, head string }

// These are the arguments of .ci/run. With all, the workflow also runs its jobs for other runtimes and platforms.
const (
	static = "static"
	quick  = "quick"
	all    = "all"
)

type plan struct {
	// Checks is the argument of .ci/run.
	Checks string
	Cases  []caseRun
	Gates  []gate
}

// caseRun is a job that calls faultgate run. Flag selects its cases.
type caseRun struct {
	Name string `json:"name"`
	Flag string `json:"flag"`
}

// gate holds the inputs of a job that runs the GitHub Action. Each job compares one client, so that this client gets
// the whole time limit.
type gate struct {
	Client    string `json:"client"`
	Directory string `json:"directory"`
	Ignore    string `json:"ignore"`
}

// data matches the files that need only the static checks: documents, findings, and files generated from cases.
var data = regexp.MustCompile(`\.md$|^docs/[^/]*\.png$|^LICENSE$` +
	`|^testenv/cmd/faultgate/internal/(run/catalogue/catalogue\.json|modules/adapters/sources\.txtar|gate/comparison/value\.tsv)$` +
	`|^testenv/internal/verdict/findings/.*\.(yaml|json)$` +
	`|^testenv/testdata/trackrecord\.json$`)

// adapter matches a suite's files that adapt a real client and list its known bugs. The suite's other files count as
// harness code.
var adapter = regexp.MustCompile(`^testenv/(kafkatest/franz|pulsartest/clientgo|rocketmqtest/clients)(api\w*)?_test\.go$`)

// plan returns the jobs that the change needs. A file that matches no rule counts as harness code.
func (c change) plan(packages []string) (plan, error) {
	p := plan{Checks: static}
	var changed []string
	for _, file := range c.files {
		dir, _, _ := strings.Cut(path.Dir(file), "/testdata")
		switch name := path.Base(file); {
		case data.MatchString(file):
		case (name == "go.mod" || name == "go.sum") && (dir == rootDir || dir == clientsDir): // See addVersions.
		case (name == "go.mod" || name == "go.sum") && path.Dir(dir) == ".ci": // The static and the rare steps use these.
		case packageOfCases.MatchString(dir) && (path.Dir(dir) != "testenv" || adapter.MatchString(file)):
			changed = append(changed, dir)
		default:
			p.need(all)
		}
	}
	for _, dir := range packages { // Deleted packages are not in this list.
		if slices.Contains(changed, dir) {
			p.Cases = append(p.Cases, caseRun{path.Base(dir), "-packages=./" + dir})
		}
	}
	for _, dir := range []string{rootDir, clientsDir} {
		if err := p.addVersions(dir, c.gomods[dir]); err != nil {
			return plan{}, err
		}
	}
	return p, nil
}

func (p *plan) need(size string) {
	if p.Checks != all {
		p.Checks = size
	}
}

// addVersions adds the jobs for the clients of one module. If a client's version has changed, its cases and its gate
// run. Any other changed line may affect every client and the harness, so all of the module's gates run and, for the
// root module, the quick checks.
func (p *plan) addVersions(dir string, files gomods) error {
	head, err := modfile.Parse(path.Join(dir, "go.mod"), []byte(files.head), nil)
	if err != nil {
		return fmt.Errorf("read the versions: %w", err)
	}
	owners := files.ownersOfChangedLines()
	if owners[""] && dir == rootDir {
		p.need(quick)
	}
	for _, r := range head.Require {
		lib, isClient := library.Of(r.Mod.Path)
		if !isClient || (lib.Package == "") != (dir == rootDir) {
			continue
		}
		name := nameOf(lib)
		if owners[lib.Module] {
			p.Cases = append(p.Cases, caseRun{name, "-client=" + r.Mod.Path + "=" + r.Mod.Version})
		}
		if owners[lib.Module] || owners[""] {
			others := slices.DeleteFunc(library.Paths(), func(other string) bool { return slices.Contains(lib.Paths(), other) })
			p.Gates = append(p.Gates, gate{name, dir, strings.Join(others, ",")})
		}
	}
	return nil
}

// ownersOfChangedLines returns the client libraries that have a changed requirement in go.mod, counting all modules
// below a library's path. The set includes "" if any other line has changed.
func (g gomods) ownersOfChangedLines() map[string]bool {
	count := map[string]int{}
	for sign, text := range map[int]string{-1: g.base, 1: g.head} {
		for line := range strings.Lines(text) {
			line, _, _ = strings.Cut(line, "//")
			count[strings.TrimPrefix(strings.TrimSpace(line), "require ")] += sign
		}
	}
	owners := map[string]bool{}
	for line, n := range count {
		if n == 0 || line == "" || line == "(" || line == ")" {
			continue
		}
		module, _, _ := strings.Cut(line, " ")
		owner := ""
		for _, lib := range library.All {
			if strings.HasPrefix(module+"/", lib.Module+"/") {
				owner = lib.Module
			}
		}
		owners[owner] = true
	}
	return owners
}

func nameOf(lib library.Library) string { return strings.Split(lib.Module, "/")[2] }
