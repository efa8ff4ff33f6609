package gate

import (
	"path"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// SharedBug is a known, intermittent data bug that both versions of a client have. It can hit any case, so a
// single failure of its kind says nothing about the upgrade.
type SharedBug struct{ Client, Check string }

// markShared marks the failures of data checks that have the same component as a shared bug, such as "topic".
func (ch *Change) markShared(bugs []SharedBug) {
	for i, n := range ch.Checks {
		ch.Checks[i].shared = ch.Head != nil && n.Symptom.Conclusive() && n.Symptom != evidence.Panic && slices.ContainsFunc(bugs, func(b SharedBug) bool {
			return library.Current(b.Client) == library.Current(ch.Head.Client) && path.Dir(b.Check) == path.Dir(n.Check)
		})
	}
}
