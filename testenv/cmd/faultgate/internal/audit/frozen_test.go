package audit

import (
	_ "embed"
	"encoding/json"
	"errors"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

var (
	//go:embed testdata/frozen/reproduced.yaml
	frozenReproduced string
	//go:embed testdata/frozen/reported.yaml
	frozenReported string
	//go:embed testdata/frozen/cases.json
	frozenCases []byte
)

// loadFrozen returns the embedded data, with a fixed copy in place of two clients. The tests of the rules need situations that a new
// release ends, such as an upgrade that adds an open loss.
var loadFrozen = sync.OnceValues(func() (findings.Database, error) {
	var cases []findings.Case
	errCases := json.Unmarshal(frozenCases, &cases)
	frozen, errFrozen := findings.Parse(frozenReproduced, frozenReported, cases)
	current, errCurrent := findings.Load()
	replaced := func(p *findings.Product) *findings.Product {
		fixed := seq.Find(frozen, func(other *findings.Product) bool { return other.Name == p.Name })
		if fixed == nil {
			return p
		}
		fixed.Lacks = p.Lacks // These refer to the brokers' bugs, which the copy does not have.
		return fixed
	}
	return seq.Map(current, replaced), errors.Join(errCases, errFrozen, errCurrent)
})
