package findings

import (
	"cmp"
	"slices"
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Confidence is how certain it is that a version has a bug.
type Confidence string

const (
	// Unaffected means that the version or its nearest tested versions pass, or that it lacks the faulty code.
	Unaffected Confidence = ""
	// Tested means that the bug was reproduced with this version.
	Tested Confidence = "tested"
	// Inferred means that the bug was reproduced with another version, and that this one is in its range.
	Inferred Confidence = "inferred"
	// Reported means that the product's history shows the bug in this version. It was not reproduced.
	Reported Confidence = "reported"
	// Possible means that the version lies beyond an uncertain end of the bug's range, or is a commit close to the one
	// that introduced or fixed the bug.
	Possible Confidence = "possible"
)

// Known reports whether there is evidence that the version has the bug.
func (c Confidence) Known() bool { return c != Unaffected && c != Possible }

// Affects returns how certain it is that a version of the finding's product has the bug.
func (f *Finding) Affects(version string) Confidence {
	ordered := f.affectsByOrder(version)
	tested := slices.Concat(f.Failing(), f.Passing())
	if !module.IsPseudoVersion(version) || slices.Contains(tested, version) {
		return ordered
	}

	// A commit sorts after its base tag, but may already contain any change of the next version.
	later := seq.Filter(slices.Concat(f.product.releases, tested), func(v string) bool { return Before(version, v) })
	next := ordered
	if len(later) > 0 {
		next = f.affectsByOrder(slices.MinFunc(later, versionrange.Compare))
	} else if f.UnreleasedFix != "" {
		next = Unaffected
	}
	if ordered == next || ordered.Known() && next.Known() {
		return ordered
	}
	return Possible
}

// affectsReleaseOf is [Finding.Affects] for the newest covered release of a client that is not newer than a version. Tests
// use it, so that a commit is excused for the same bugs as the release before it. A build without a version has none.
func (f *Finding) affectsReleaseOf(version string) Confidence {
	for _, release := range slices.Backward(f.product.releases) {
		if semver.Compare(release, version) <= 0 {
			return f.Affects(release)
		}
	}
	return Unaffected
}

// affectsByOrder judges a version only by its position among the tested versions and the bounds of the bug.
func (f *Finding) affectsByOrder(version string) Confidence {
	inHistory := f.OldestKnown() != "" && !Before(version, f.OldestKnown())
	switch {
	case f.excludes(version):
		return Unaffected
	case !f.Reproduced() && inHistory:
		return Reported
	case !f.Reproduced():
		return Possible
	}

	// Ignore passing versions that have the fix: a backport to an older line says nothing about newer lines.
	failing := f.Failing()
	passing := slices.DeleteFunc(f.Passing(), f.FixedBy)
	tested := slices.SortedFunc(slices.Values(slices.Concat(failing, passing)), versionrange.Compare)
	i, exact := slices.BinarySearchFunc(tested, version, versionrange.Compare)
	fails := func(i int) bool { return i >= 0 && i < len(tested) && slices.Contains(failing, tested[i]) }
	inRange := slices.ContainsFunc(f.KnownBad(), func(c evidence.Combination) bool { return c.Versions != "" && c.Covers(version) })
	switch {
	case exact && fails(i):
		return Tested
	case !exact && version == f.Since: // The bug may have been fixed and reintroduced, so a later pass is no evidence.
		return Inferred
	case exact, !fails(i-1) && !fails(i):
		return Unaffected
	case inRange, inHistory, fails(i-1) && (fails(i) || f.persistsUntil(tested[i-1], version)):
		return Inferred
	}
	return Possible
}

// persistsUntil reports whether the bug can be assumed to persist from the newest failing version to a later version
// before Fixed.
func (f *Finding) persistsUntil(failing, version string) bool {
	if f.product.Module == "" { // Brokers maintain several lines, and a fix can reach any of them.
		return f.Fixed == "" || Line(failing) == Line(version)
	}
	return f.Fixed == "" || !f.fixDerived
}

// excludes reports whether a version is fixed, or older than the code that has the bug.
func (f *Finding) excludes(version string) bool {
	return f.FixedBy(version) || Before(version, f.Introduced) || Before(version, f.Feature) || slices.Contains(f.Unaffected, version)
}

// OldestKnown returns the oldest version that the product's history shows to have the bug, or "".
func (f *Finding) OldestKnown() string { return cmp.Or(f.Introduced, f.Since) }

// FixedBy reports whether a version contains the fix.
func (f *Finding) FixedBy(version string) bool {
	return f.FixFor(version) != "" && version != "" && !Before(version, f.FixFor(version))
}

// FixFor returns the nearest release with the fix: the backport to the version's line, or else Fixed, which may be empty.
func (f *Finding) FixFor(version string) string {
	return cmp.Or(seq.Find(f.Backports, func(backport string) bool { return Line(backport) == Line(version) }), f.Fixed)
}

// On returns the finding of a client bug, narrowed to one broker version, or nil if the bug does not occur there. An
// empty version means any broker.
func (f *Finding) On(broker string) *Finding {
	if broker != "" && !f.Brokers.contains(broker) {
		return nil
	}
	if !f.maskedBy(broker) {
		return f
	}
	// This broker version hides the bug in some client versions, so only results on this broker count.
	elsewhere := func(c evidence.Combination) bool { return c.Broker != broker }
	on := *f
	on.LastSeen = ""
	c := f.cases[0]
	c.KnownBad = slices.DeleteFunc(slices.Clone(c.KnownBad), elsewhere)
	c.KnownGood = slices.DeleteFunc(slices.Clone(c.KnownGood), elsewhere)
	if len(c.KnownBad) == 0 {
		return nil
	}
	on.cases = []Case{c}
	if on.fixDerived {
		on.Fixed = on.firstFixed()
	}
	return &on
}

// Before reports whether a version is older than a bound, which may be empty.
func Before(version, bound string) bool {
	return bound != "" && versionrange.Compare(version, bound) < 0
}

// SameLine reports whether two releases of a broker differ only in their last number.
func SameLine(a, b string) bool { return Line(a) == Line(b) }

// Line returns a version's release line: "3.0." for 3.0.2.
func Line(version string) string { return version[:strings.LastIndex(version, ".")+1] }

// firstFixed returns the oldest passing release that is newer than all failing versions, if any.
func (f *Finding) firstFixed() string {
	failing := f.Failing()
	if len(failing) == 0 {
		return ""
	}
	last := slices.MaxFunc(failing, versionrange.Compare)
	passing := slices.SortedFunc(slices.Values(f.Passing()), versionrange.Compare)
	return seq.Find(passing, func(v string) bool { return !module.IsPseudoVersion(v) && versionrange.Compare(v, last) > 0 })
}

// KnownBad returns the failing combinations, except for versions in Unaffected, which fail because of another bug.
func (f *Finding) KnownBad() (all []evidence.Combination) {
	for _, c := range f.cases {
		all = append(all, c.KnownBad...)
	}
	if f.LastSeen != "" {
		all = append(all, f.product.At(f.LastSeen))
	}
	return slices.DeleteFunc(all, func(c evidence.Combination) bool { return slices.Contains(f.Unaffected, f.product.VersionIn(c)) })
}

// FailsFromAnotherBug reports whether the finding's case fails with a version that does not have this bug.
func (f *Finding) FailsFromAnotherBug(version string) bool {
	fails := func(c Case) bool { return slices.Contains(f.product.VersionsIn(c.KnownBad), version) }
	return slices.Contains(f.Unaffected, version) && slices.ContainsFunc(f.cases, fails)
}

// Failing returns the product's versions with which the bug was reproduced.
func (f *Finding) Failing() []string { return f.product.VersionsIn(f.KnownBad()) }

// Passing returns the versions that pass the finding's first case. The other cases may test narrower variants of the
// bug.
func (f *Finding) Passing() []string {
	if !f.Reproduced() {
		return nil
	}
	return f.product.VersionsIn(seq.Filter(f.cases[0].KnownGood, func(c evidence.Combination) bool { return !f.maskedBy(c.Broker) }))
}

// maskedBy reports whether an affected client passes on this broker version, so that a pass there is no evidence of a
// fix.
func (f *Finding) maskedBy(broker string) bool {
	return broker != "" && f.Reproduced() && slices.ContainsFunc(f.cases[0].KnownGood, func(c evidence.Combination) bool {
		isForAnyClient := c.Client == "" && f.product.Module != ""
		return c.Broker == broker && (isForAnyClient || slices.Contains(f.Failing(), c.Client))
	})
}

// VersionsIn returns the product's versions that the combinations name.
func (p *Product) VersionsIn(all []evidence.Combination) []string {
	return seq.Filter(seq.Map(all, p.VersionIn), func(v string) bool { return v != "" })
}

// VersionIn returns the product's version that a combination names, or "".
func (p *Product) VersionIn(c evidence.Combination) string {
	if p.Module == "" {
		return c.Broker
	}
	return c.Client
}

// At returns the combination that names only a version of the product.
func (p *Product) At(version string) evidence.Combination {
	if p.Module == "" {
		return evidence.Combination{Broker: version}
	}
	return evidence.Combination{Client: version}
}

// LastTested returns the newest release with which the bug was reproduced, or "" for a reported bug.
func (f *Finding) LastTested() string {
	releases := slices.DeleteFunc(f.Failing(), module.IsPseudoVersion)
	if len(releases) == 0 {
		return ""
	}
	return slices.MaxFunc(releases, versionrange.Compare)
}

// Span is a range of broker versions that includes From and excludes Before. An empty bound means no limit.
type Span struct {
	From, Before string
	// Other describes a different implementation of the protocol, such as Redpanda, in words that can follow "with". If it
	// is set, the span contains no Apache release.
	Other string
}

func (s Span) contains(version string) bool { return s.Other == "" && s.isWithinBounds(version) }

func (s Span) isWithinBounds(version string) bool {
	return !Before(version, s.From) && (s.Before == "" || Before(version, s.Before))
}
