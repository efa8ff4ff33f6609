// Package knownbugs has the bugs of the supported client libraries. The suites and episodes excuse the open ones, so that
// the test of a wrapper need not list them. A failure that matches a fixed one names the upgrade.
// go generate ./testenv/cmd/faultgate writes the lists.
package knownbugs

import (
	"embed"
	"encoding/json"
	"sync"
)

//go:embed *.json
var lists embed.FS

var (
	openBugs     = load[Bug]("openbugs.json")
	episodeBugs  = load[EpisodeBug]("episodebugs.json")
	fixes        = load[Fix]("fixed.json")
	recognizable = load[Recognizable]("recognizable.json")
)

// load returns a function that decodes a list at its first call. An invalid list is empty, so that its generator still runs.
func load[T any](name string) func() []T {
	return sync.OnceValue(func() (list []T) {
		if data, err := lists.ReadFile(name); err != nil || json.Unmarshal(data, &list) != nil {
			return nil
		}
		return list
	})
}
