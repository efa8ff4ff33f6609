package monitor

import (
	"path"
	"regexp"
	"runtime/pprof"
	"strings"
)

// OfClients returns those kinds of a [Suspect.Census] whose goroutines are started by an exported function of the client's
// library, such as NewClient. Methods and unexported functions start the goroutines of partitions and connections.
func (s Suspect) OfClients(kinds []string) map[string]bool {
	if len(kinds) == 0 {
		return nil
	}
	var dump strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&dump, 2) // Only this form names the creators. A Builder returns no error.
	entries := map[string]bool{}
	for _, m := range entryAndCreator.FindAllStringSubmatch(unescape(dump.String()), -1) {
		entry, creator := m[1], m[2]
		if s.owns(creator) && exportedFunction.MatchString(path.Base(creator)) {
			entries[path.Base(entry)] = true
		}
	}
	ofClients := map[string]bool{}
	for _, kind := range kinds {
		if entry, _, _ := strings.Cut(kind, " > "); entries[entry] {
			ofClients[kind] = true
		}
	}
	return ofClients
}

var (
	entryAndCreator = regexp.MustCompile(`(?m)^(\S+)\(.*\)\n\t.*\ncreated by (\S+)`)
	// exportedFunction matches a name such as "kgo.NewClient" or "kafka.v2.NewProducer", but no method or closure.
	exportedFunction = regexp.MustCompile(`^[a-z][\w-]*(\.v\d+)?\.[A-Z]\w*$`)
)
