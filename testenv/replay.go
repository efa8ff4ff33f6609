package testenv

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// notReplayed are settings that change nothing of what happens to client and broker.
var notReplayed = []string{
	"BROKERFAULT_BACKEND", "BROKERFAULT_REQUIRE", "BROKERFAULT_KEEP", "BROKERFAULT_CACHE", "BROKERFAULT_LIST",
}

// replay returns the command that runs this case again with these versions.
func (e *Env) replay() string {
	if command := evidence.ServiceReplay(e.c.Name); command != "" {
		return command
	}
	r := evidence.Replay{Package: e.testPackage(), Test: e.t.Name(), Case: e.c.Name, Dependencies: evidence.ChosenDependencies()}
	r.Revision = os.Getenv(evidence.RevisionSetting)
	var named []string
	for _, b := range e.brokers {
		if e.settings.UpgradeStart(b.plan.name) != "" {
			continue // The setting is the upgrade's target, which need not be the version that was started.
		}
		if name, _, _ := strings.Cut(b.plan.setting, "="); !b.isAttached() && !slices.Contains(named, name) {
			r.Settings, named = append(r.Settings, b.plan.setting), append(named, name)
		}
	}
	if e.runtime != "" {
		r.Settings = append(r.Settings, "BROKERFAULT_BACKEND="+e.runtime)
	}
	for _, s := range settings.Table {
		value := os.Getenv(s.Name)
		if value == "" || slices.Contains(named, s.Name) || slices.Contains(notReplayed, s.Name) {
			continue
		}
		r.Settings = append(r.Settings, s.Name+"="+value)
	}
	if keepGoing() && len(e.failures.roots()) > 1 { // Otherwise the replay would end at the first failure.
		r.Settings = append(r.Settings, evidence.KeepGoing+"=1")
	}
	clients := e.chosenClients()
	if tests, err := pins.Load(moduleRoot(e.dir)); err == nil {
		r.Installed = pins.IsBrokerfault(tests.Path) && (!inCheckout(tests.Dir) || os.Getenv(evidence.InstalledSetting) == "true")
		r.Own = !pins.IsBrokerfault(tests.Path) || strings.HasSuffix(tests.Path, clientsModule)
		client := e.c.Client.built()
		source, selected := client.Source(), tests.Source(client.Path)
		// The source of the build also replaces a query such as "latest".
		if none := (pins.Source{}); source != none && selected != none && (r.Installed || !source.Same(selected)) {
			clients[client.Path] = source.String()
		}
	}
	for _, module := range slices.Sorted(maps.Keys(clients)) {
		r.Clients = append(r.Clients, module+"="+clients[module])
	}
	return r.String()
}

// clientsModule is the directory of brokerfault's nested module.
const clientsModule = "/testenv/clients"

// inCheckout reports whether one of brokerfault's modules is in a checkout. Only a checkout has both modules; an
// installed faultgate keeps them apart, in caches.
func inCheckout(dir string) bool {
	root := strings.TrimSuffix(dir, clientsModule)
	return moduleRoot(root+"/testenv") == root && moduleRoot(root+clientsModule) == root+clientsModule
}

// chosenClients returns the sources that faultgate chose for the case's client, the libraries under it and their parts.
func (e *Env) chosenClients() map[string]string {
	client := e.c.Client.built()
	used := []string{client.Path}
	for _, d := range client.Under(e.clientBroker()) {
		used = append(used, d.Module)
	}
	chosen := evidence.ChosenClients()
	maps.DeleteFunc(chosen, func(module, _ string) bool {
		return !slices.ContainsFunc(used, func(path string) bool {
			return pins.PartOf(library.Current(module), library.Current(path)) || pins.Within(path, module)
		})
	})
	return chosen
}

// testPackage returns the package of the test, seen from its module's root.
func (e *Env) testPackage() string {
	rel, err := filepath.Rel(moduleRoot(e.dir), e.dir)
	if err != nil || rel == "." {
		return "."
	}
	return "./" + filepath.ToSlash(rel)
}

// moduleRoot returns the next directory above that has a go.mod, or the directory itself.
func moduleRoot(dir string) string {
	for at := dir; ; at = filepath.Dir(at) {
		if _, err := os.Stat(filepath.Join(at, "go.mod")); err == nil {
			return at
		}
		if at == filepath.Dir(at) {
			return dir
		}
	}
}
