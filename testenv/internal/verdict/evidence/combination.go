package evidence

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
)

// Combination is an entry of a case's KnownBad or KnownGood. testenv.Combination documents the fields and converts to
// this type.
type Combination struct {
	Client    string  `json:"client,omitempty"`
	Broker    string  `json:"broker,omitempty"`
	Evidence  string  `json:"evidence,omitempty"`
	Helps     string  `json:"helps,omitempty"`
	Fails     string  `json:"fails,omitempty"`
	Open      string  `json:"open,omitempty"`
	Sometimes bool    `json:"sometimes,omitempty"`
	Check     string  `json:"check,omitempty"`
	Symptom   Symptom `json:"symptom,omitempty"`
	Versions  string  `json:"versions,omitempty"`
	Row       string  `json:"row,omitempty"`
}

// String returns "client v0.17.0 on broker 3.0.2".
func (c Combination) String() string {
	versions := seq.Join(" on ", seq.When(c.Client != "", "client "+c.Client), seq.When(c.Broker != "", "broker "+c.Broker))
	return cmp.Or(versions, "any client on any broker")
}

// Validate returns an error if a field is invalid or contradicts another.
func (c Combination) Validate() error {
	versions, err := versionrange.Parse(c.Versions)
	switch {
	case err != nil:
		return err
	case c.Versions != "" && !versions.Contains(c.Client):
		return fmt.Errorf("the version %q is not in the range %q: set Client to a tested version within Versions", c.Client, c.Versions)
	case c.Symptom != "" && !slices.Contains(Symptoms, c.Symptom):
		return fmt.Errorf("unknown symptom %q: use one of %v", c.Symptom, Symptoms)
	case c.Sometimes && !c.NamesCheck():
		return errors.New("with Sometimes, set Fails to the claim of the wait that fails, or Check to its ID")
	}
	return nil
}

// Tested reports whether the entry names this client version, or applies to all versions.
func (c Combination) Tested(client string) bool { return c.Client == "" || c.Client == client }

// OnBroker reports whether the entry names the broker version that a test has reported, or applies to all versions. A test
// with a pair of RocketMQ's versions, such as "5.3.3-broker-5.3.2", reports that of the broker.
func (c Combination) OnBroker(reported string) bool {
	return c.Broker == "" || c.Broker == reported || strings.HasSuffix(c.Broker, "-broker-"+reported)
}

// Covers reports whether the entry applies to a client version: it was tested, or is in the range Versions.
func (c Combination) Covers(client string) bool {
	versions, err := versionrange.Parse(c.Versions)
	return c.Tested(client) || err == nil && versions.Contains(client)
}

// NamesCheck reports whether the entry says which check fails.
func (c Combination) NamesCheck() bool { return c.Check != "" || c.Fails != "" }

// Describes reports whether f has the check and the symptom of c. An empty field of c matches every failure.
func (c Combination) Describes(f FailedCheck) bool {
	switch {
	case c.Symptom != "" && c.Symptom != f.Symptom:
		return false
	case c.Check != "":
		return c.Check == f.Check
	}
	return c.Fails == "" || FailsAt(c.Fails, f.Claim, f.Reason)
}

// FixedIn returns the first release after the version client that is known to be free of this entry's bug, or "". bad
// and good are the case's KnownBad and KnownGood entries for the broker.
func (c Combination) FixedIn(client string, bad, good []Combination) string {
	same := seq.Filter(bad, func(other Combination) bool { return other.Check == c.Check && other.Fails == c.Fails })
	releases := seq.Map(good, func(entry Combination) string { return entry.Client })
	for _, entry := range same {
		affected, _ := versionrange.Parse(entry.Versions) // Validate reports an invalid range.
		for _, interval := range affected {
			releases = append(releases, interval.Max)
		}
	}
	semver.Sort(releases)
	for _, release := range releases {
		isUpgrade := semver.IsValid(client) && semver.Compare(release, client) > 0 && semver.Prerelease(release) == ""
		if isUpgrade && !slices.ContainsFunc(same, func(entry Combination) bool { return entry.Covers(release) }) {
			return release
		}
	}
	return ""
}

// Literal returns the entry as an element of a []testenv.Combination in Go source, without its Evidence and Helps.
func (c Combination) Literal() string {
	field := func(name, value string) string { return seq.When(value != "", name+": "+strconv.Quote(value)) }
	symptom := ""
	if c.Symptom != "" { // Each constant is named after its value.
		symptom = "Symptom: testenv." + strings.ToUpper(string(c.Symptom[:1])) + string(c.Symptom[1:])
	}
	return "{" + seq.Join(", ",
		field("Client", c.Client), field("Versions", c.Versions), field("Broker", c.Broker), field("Check", c.Check), symptom,
		field("Fails", c.Fails), field("Row", c.Row), field("Open", c.Open), seq.When(c.Sometimes, "Sometimes: true"),
	) + "}"
}
