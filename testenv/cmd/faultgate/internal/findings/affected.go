package findings

import (
	"slices"

	"golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
)

// Confidence is how certain it is that a version has a bug.
type Confidence string

const (
	// Unaffected means that the version passes, or that the nearest tested versions do.
	Unaffected Confidence = ""
	// Tested means that the bug was reproduced with this version.
	Tested Confidence = "tested"
	// Inferred means that the version is in a declared range, that the nearest older tested version
	// fails, or that every tested version fails.
	Inferred Confidence = "inferred"
	// Possible means that the nearest newer tested version fails, and that the bug's first version is unknown.
	Possible Confidence = "possible"
)

// Affects returns how certain it is that a version of the finding's product has the bug.
func (f *Finding) Affects(version string) Confidence {
	failing, passing := f.failing(), f.passing()
	tested := slices.SortedFunc(slices.Values(slices.Concat(failing, passing)), gate.ByVersion)
	i, exact := slices.BinarySearchFunc(tested, version, gate.ByVersion)
	fails := func(i int) bool { return i >= 0 && i < len(tested) && slices.Contains(failing, tested[i]) }
	inRange := slices.ContainsFunc(f.knownBad(), func(c gate.Combination) bool { return c.Versions != "" && c.Covers(version) })
	switch {
	case exact && fails(i):
		return Tested
	case exact, f.FixedBy(version), f.Introduced != "" && gate.ByVersion(version, f.Introduced) < 0:
		return Unaffected
	case inRange, fails(i - 1), len(passing) == 0, fails(i) && f.Introduced != "":
		return Inferred
	case fails(i):
		return Possible
	}
	return Unaffected
}

// FixedBy reports whether a version contains the fix.
func (f *Finding) FixedBy(version string) bool {
	return f.Fixed != "" && version != "" && gate.ByVersion(version, f.Fixed) >= 0
}

// firstFixed returns the oldest passing release that is newer than all failing versions, if any.
func (f *Finding) firstFixed() string {
	failing := f.failing()
	if len(failing) == 0 {
		return ""
	}
	last := slices.MaxFunc(failing, gate.ByVersion)
	for _, v := range slices.SortedFunc(slices.Values(f.passing()), gate.ByVersion) {
		if !module.IsPseudoVersion(v) && gate.ByVersion(v, last) > 0 {
			return v
		}
	}
	return ""
}

func (f *Finding) knownBad() (all []gate.Combination) {
	for _, c := range f.cases {
		all = append(all, c.KnownBad...)
	}
	return all
}

func (f *Finding) failing() (versions []string) {
	for _, c := range f.knownBad() {
		if v := f.product.versionIn(c); v != "" {
			versions = append(versions, v)
		}
	}
	return versions
}

// passing considers only the first case, because the others may test narrower variants of the bug.
func (f *Finding) passing() (versions []string) {
	for _, c := range f.cases[0].KnownGood {
		if v := f.product.versionIn(c); v != "" && !f.maskedBy(c.Broker) {
			versions = append(versions, v)
		}
	}
	return versions
}

// maskedBy reports whether a client that has the bug passes on this broker version. A pass there
// is no evidence of a fix.
func (f *Finding) maskedBy(broker string) bool {
	return broker != "" && slices.ContainsFunc(f.cases[0].KnownGood, func(c gate.Combination) bool {
		return c.Broker == broker && slices.Contains(f.failing(), c.Client)
	})
}

func (p *Product) versionIn(c gate.Combination) string {
	if p.Module == "" {
		return c.Broker
	}
	return c.Client
}
