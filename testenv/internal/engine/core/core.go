// Package core selects the cases that have caught the most real bugs per CPU second. This repository's .ci/run runs
// them, and a comparison with a deadline runs them first.
package core

import (
	_ "embed" // for the table
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// table has a row for each measured case or claim that has caught a bug. Its header describes the method.
//
//go:embed value.tsv
var table string

// maxSecondsPerBug is the most CPU time that a core case may cost per bug caught.
const maxSecondsPerBug = 5

// row is a scenario case, or a claim of one broker's suite: "kafkatest/buffers-full".
type row struct {
	name       string
	bugs       int
	cpuSeconds float64
}

var rows = sync.OnceValue(func() (all []row) {
	for line := range strings.Lines(table) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		var r row
		if _, err := fmt.Sscan(line, &r.name, &r.bugs, &r.cpuSeconds); err != nil {
			panic(fmt.Sprintf("core: read the row %q: %v", line, err))
		}
		all = append(all, r)
	}
	return all
})

// Has reports whether a case is in the core. For a claim, named PACKAGE/CLAIM/CLIENT, the client is ignored. If the
// package is not named after a broker, as with a user's package, the claim of any broker matches.
func Has(name string) bool {
	return slices.ContainsFunc(rows(), func(r row) bool { return r.covers(name) && r.cpuSeconds <= float64(r.bugs*maxSecondsPerBug) })
}

func (r row) covers(name string) bool {
	parts := strings.Split(name, "/")
	broker, claim, isClaim := strings.Cut(r.name, "test/")
	if !isClaim || len(parts) != 3 {
		return r.name == name
	}
	named := evidence.BrokerOf(parts[0])
	return claim == parts[1] && (named == "" || named == broker)
}
