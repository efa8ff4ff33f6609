package record

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// notReplayed are the settings that affect neither client nor broker.
var notReplayed = []string{
	"BROKERFAULT_BACKEND", "BROKERFAULT_REQUIRE", "BROKERFAULT_KEEP", "BROKERFAULT_CACHE", "BROKERFAULT_LIST", "BROKERFAULT_MEMORY",
}

// KeepGoingInReplay makes the replay command continue after the first failure.
func (r *Record) KeepGoingInReplay() { r.replayKeepsGoing = true }

// Replay returns the command that runs this case again with these versions.
func (r *Record) Replay() string { return r.replay(r.replaySettings()) }

// TryUpgrades returns the command that looks for an upgrade that fixes this case's failure, or "" if faultgate run
// cannot repeat the test.
func (r *Record) TryUpgrades() string {
	_, err := pins.Load(workspace.RootOrSelf(r.dir))
	if err != nil || r.c.Name == "" || evidence.ServiceReplay(r.c.Name) != "" {
		return ""
	}
	return r.replayOf(r.replaySettings()).TryUpgrades()
}

func (r *Record) replay(assignments []string) string {
	if command := evidence.ServiceReplay(r.c.Name); command != "" {
		return command
	}
	return r.replayOf(assignments).String()
}

func (r *Record) replayOf(assignments []string) evidence.Replay {
	replay := evidence.Replay{
		Package: r.testPackage(), Test: r.t.Name(), Case: r.c.Name, Settings: assignments, Tags: built.Tags(),
		Dependencies: evidence.ChosenDependencies(), Revision: os.Getenv(evidence.RevisionSetting),
	}
	clients := r.c.ChosenClients()
	if tests, err := pins.Load(workspace.RootOrSelf(r.dir)); err == nil {
		saysInstalled := os.Getenv(evidence.InstalledSetting) == "true"
		replay.Installed = pins.IsBrokerfault(tests.Path) && (!inCheckout(tests.Dir) || saysInstalled)
		replay.Own = !pins.IsBrokerfault(tests.Path) || strings.HasSuffix(tests.Path, clientsModule)
		replay.LacksTool = tests.Tool() == ""
		if !replay.Installed {
			replay.Settings = slices.Concat(tests.GoSettings(), assignments)
		}
		client := r.c.Tested().Built()
		source, selected := client.Source(), tests.Source(client.Path)
		areKnown := source != (pins.Source{}) && selected != (pins.Source{})
		// The replay names the source that the test was built with, even if the user gave a query such as "latest".
		if areKnown && (replay.Installed || !source.Same(selected)) {
			clients[client.Path] = source.String()
		}
	}
	for _, module := range slices.Sorted(maps.Keys(clients)) {
		replay.Clients = append(replay.Clients, module+"="+clients[module])
	}
	return replay
}

func (r *Record) replaySettings() (all []string) {
	var named []string
	for _, l := range r.leases.All() {
		p := l.Plan()
		if r.settings.UpgradeStart(p.Name) != "" {
			continue // The setting is the upgrade's target, which need not be the version that was started.
		}
		name, _, _ := strings.Cut(p.Setting, "=")
		if !l.IsAttached() && !slices.Contains(named, name) {
			all = append(all, p.Setting)
			named = append(named, name)
		}
	}
	if runtime := r.leases.Runtime(); runtime != "" {
		all = append(all, "BROKERFAULT_BACKEND="+runtime)
	}
	for _, s := range settings.Table {
		if value := os.Getenv(s.Name); value != "" && !slices.Contains(named, s.Name) && !slices.Contains(notReplayed, s.Name) {
			all = append(all, s.Name+"="+value)
		}
	}
	if KeepsGoing() && r.replayKeepsGoing {
		all = append(all, evidence.KeepGoing+"=1")
	}
	return all
}

// clientsModule is the directory of brokerfault's nested module.
const clientsModule = "/testenv/clients"

// inCheckout reports whether one of brokerfault's modules is in a checkout. Only a checkout has both modules; an
// installed faultgate keeps them apart, in caches.
func inCheckout(dir string) bool {
	root := strings.TrimSuffix(dir, clientsModule)
	return workspace.RootOrSelf(root+"/testenv") == root && workspace.RootOrSelf(root+clientsModule) == root+clientsModule
}

func (r *Record) testPackage() string {
	rel, err := filepath.Rel(workspace.RootOrSelf(r.dir), r.dir)
	if err != nil || rel == "." {
		return "."
	}
	return "./" + filepath.ToSlash(rel)
}
