package gate

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/ignore"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Known is what is known about an upgrade without running anything.
type Known struct {
	// Retracted lists the head's versions that their authors have retracted. Any retraction blocks.
	Retracted []Retraction `json:"retracted,omitempty"`
	// Blocking lists the known bugs for which the change is blocked.
	Blocking []KnownBug `json:"blocking_known_bugs,omitempty"`
	// OfHead has the bugs that may explain a failure of the head.
	OfHead []HeadBug `json:"-"`
	// Adds are the listed bugs that only head has, and Fixes those that only base has.
	Adds  []KnownBug `json:"adds_known_bugs,omitempty"`
	Fixes []KnownBug `json:"fixes_known_bugs,omitempty"`
	// MayAdd are the bugs that the head is known to have, and that the base may or may not have.
	MayAdd []KnownBug `json:"may_add_known_bugs,omitempty"`
	// Ignored has the values of --ignore, and what each has hidden.
	Ignored ignore.List `json:"ignored,omitempty"`
}

// Retraction is a retract directive that covers a version.
type Retraction struct {
	Module  string `json:"module"`
	Version string `json:"version"`
	Reason  string `json:"reason"`
}

func (r Retraction) String() string {
	return fmt.Sprintf("%s %s: %s", r.Module, r.Version, r.Reason)
}

// KnownBug is a finding of faultgate audit.
type KnownBug struct {
	ID      string `json:"id"`
	Product string `json:"product"`
	Impact  string `json:"impact"`
	Title   string `json:"title"`
}

func (b KnownBug) String() string {
	return fmt.Sprintf("%s: %s (%s)", b.Product, strings.ReplaceAll(b.Title, "`", ""), b.Impact)
}

// Brief returns the bug's ID and impact.
func (b KnownBug) Brief() string { return b.ID + " (" + b.Impact + ")" }

// WithFlag returns the bug, and on a second line the flag that accepts it.
func (b KnownBug) WithFlag() string {
	return fmt.Sprintf("%v\nto accept it, pass %s", b, ignore.Flag(b.ID))
}

// SharedBug is a known, intermittent data bug that both versions of a client have. It can hit any case, so a
// single failure of its kind says nothing about the upgrade.
type SharedBug struct{ Client, Check string }

// markShared marks the data failures that a shared bug may explain: their check IDs have the same prefix, such as
// "topic".
func (ch *Change) markShared(bugs []SharedBug) {
	for i, n := range ch.Checks {
		mayExplain := func(b SharedBug) bool {
			return library.Current(b.Client) == library.Current(ch.Head.Client) && path.Dir(b.Check) == path.Dir(n.Check)
		}
		isDataFailure := n.Symptom.Conclusive() && n.Symptom != evidence.Panic
		ch.Checks[i].shared = ch.Head != nil && isDataFailure && slices.ContainsFunc(bugs, mayExplain)
	}
}
