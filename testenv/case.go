package testenv

import (
	"encoding/json"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Case says what a test claims, where the claim comes from, and where it is
// known to fail and to hold.
type Case struct {
	// Name is "package/claim-in-short", unique in the suite.
	Name string
	// Claim is a sentence: what must hold.
	Claim string
	// Issue is the address of the public report, or empty.
	Issue string
	// Broker is the broker that the case is about, "kafka", "pulsar" or "rocketmq", for faultgate run
	// -broker and for broker versions in KnownBad and KnownGood. Empty is the one that the name of the
	// test's package begins with, if it does.
	Broker string
	// Client is the client under test, or NoClient.
	Client Client
	// Shares says that the test uses only topics, groups and namespaces of its own
	// (Env.UniqueName). It may then get the broker of an earlier test of the package, and leaves it
	// to a later one if it is still sound. A broker that was killed and came back is; one that was
	// left stopped, whose disk was filled, or that may be to blame for a failure is not. Without
	// Shares or Concurrent a test has a broker of its own.
	Shares bool
	// Concurrent says that the test harms nothing but its own topics, groups and namespaces
	// (Env.UniqueName) and the connections of its own clients. It then uses a broker at the same time as
	// other such tests, each with addresses, and so with faults of the network, of its own. Faults that
	// would hit the others, such as a kill, are refused. A broker that clients log in to, or that
	// has one address for clients and brokers alike (Kafka before 0.10.2), is shared as with
	// Shares.
	Concurrent bool
	// Help is the address of a page with what helps clients in which the claim does not hold, or empty. A
	// message that blames the client ends with it, unless the failure is listed in KnownBad, a panic, or
	// loss in a named check.
	Help string
	// KnownBad are combinations in which the claim was seen to fail. A test
	// run with one of them is red.
	KnownBad []Combination
	// KnownGood are combinations in which the claim was seen to hold.
	KnownGood []Combination
}

// checkBroker refuses a broker that testenv cannot start.
func (e *Env) checkBroker() {
	e.t.Helper()
	for _, known := range e.settings.Brokers() {
		if known.Broker == e.c.Broker {
			return
		}
	}
	e.endUnproven(evidence.BadScenario, "Case.Broker is %q; it takes kafka, pulsar or rocketmq", e.c.Broker)
}

// list records for the catalogue what New does not record anyway.
func (e *Env) list() {
	e.t.Helper()
	for key, all := range map[string][]Combination{"known_bad_at": e.c.KnownBad, "known_good_at": e.c.KnownGood} {
		text, err := json.Marshal(all)
		if err != nil {
			e.endUnproven(evidence.BadScenario, "list the combinations: %v", err)
		}
		e.attr(key, string(text))
	}
}

// Combination is a client and a broker version; an empty one stands for any.
type Combination struct {
	Client string `json:"client,omitempty"`
	Broker string `json:"broker,omitempty"`
	// Evidence is what was measured, and why it happens.
	Evidence string `json:"evidence,omitempty"`
	// Helps is what a service can do about it with these versions. Empty is nothing but another
	// version.
	Helps string `json:"helps,omitempty"`
	// Fails is the claim of the one wait that fails, as it is given to Within,
	// Holds or Recovers. An open combination needs it or Check: a failure elsewhere is
	// a new one. This wait's budget is not scaled.
	Fails string `json:"fails,omitempty"`
	// Open says that no release fixes this, or that go.mod does not select the one that does, and
	// where it is reported. The test runs and its verdict is recorded, but a claim that fails as
	// listed is reported as skipped, so that a suite does not stay red for what nobody can change.
	// A claim that holds although it is listed fails, for the entry is wrong.
	Open string `json:"open,omitempty"`
	// Sometimes says that the claim fails in some runs and holds in others: neither is a surprise then.
	// It needs Check or Fails.
	Sometimes bool `json:"sometimes,omitempty"`
	// Check is the ID of the check that fails (see [Env.Named]). It takes precedence over Fails.
	// A version that fails several checks has one entry for each.
	Check string `json:"check,omitempty"`
	// Symptom is how the check fails. Any other symptom is a new failure. Empty is any symptom.
	//
	// With Check or Symptom, or if the wait is named, the scenario runs its remaining checks after
	// the listed failure. Otherwise it ends there.
	Symptom Symptom `json:"symptom,omitempty"`
	// Versions is the range of affected client versions: ">=v1.19.0 <v1.22.4", with "||" between
	// several intervals. It must contain Client, the version that was tested. The others are
	// inferred, so the test passes if the claim holds with one of them. Empty is Client alone.
	Versions string `json:"versions,omitempty"`
}
