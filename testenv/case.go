package testenv

import (
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Case declares what a test claims, where the claim comes from, and with which versions it is known to fail or to hold.
type Case struct {
	// Name is "package/claim-in-short", unique in the suite.
	Name string
	// Claim states in one sentence what must hold.
	Claim string
	// Issue is the URL of the public report, or empty.
	Issue string
	// Broker is the broker that the case is about: "kafka", "pulsar" or "rocketmq". faultgate run -broker selects cases
	// by it, and the broker versions in KnownBad and KnownGood refer to it. Empty means the broker with whose name the
	// test's package name begins, if any.
	Broker string
	// Client is the client under test, or NoClient.
	Client Client
	// About says which versions can change the verdict: the client's, the broker's, or by default both. faultgate
	// compare skips a case, and says so, if the compared change cannot alter its verdict.
	About About
	// NoFault declares that the incident needs no fault, so [Env.Inject] is rejected. Every wait then counts toward the
	// verdict, and its budget is not tripled (see [Env.Within]). Without NoFault, a test that injects no fault ends as
	// inconclusive.
	NoFault bool
	// Shares declares that the test uses only uniquely named topics, groups and namespaces
	// ([Env.UniqueName]). It may then reuse the broker of an earlier test of the same package, but not of
	// another package. A broker is reused after a kill and restart, but not if it was left stopped, had its
	// disk filled, or may be to blame for a failure. Without Shares or Concurrent, a test gets a dedicated broker.
	Shares bool
	// Concurrent declares that the test affects only its own topics, groups, namespaces and connections. Such tests use
	// one broker concurrently, each through its own addresses. Faults that would hit the other tests, such as a kill,
	// are rejected. A broker with TLS or authentication, or a Kafka before 0.10.2, is shared as with Shares.
	Concurrent bool
	// Cohort names a group of cases with Shares that inject and heal the same kills and restarts in the same order.
	// Parallel tests of a cohort use one broker concurrently, each through its own addresses. A kill or restart is
	// applied once, when all tests have reached it, so the slowest test decides how long it lasts. Empty means no
	// cohort.
	Cohort string
	// Help is the URL of a page with workarounds, or empty. It is shown when the client is blamed, except for a failure
	// that KnownBad lists, a panic, or a [Loss] in a [NamedCheck].
	Help string
	// KnownBad lists the client and broker versions with which the claim was seen to fail. The test still runs with
	// them, and the listed failure still fails it, unless [Combination.Open] is set.
	KnownBad []Combination
	// KnownGood lists the client and broker versions with which the claim was seen to hold.
	KnownGood []Combination
}

// About says which versions the verdict of a [Case] depends on. The zero value is both client and broker.
type About = evidence.About

// The values of About.
const (
	// AboutClient is a claim about the client on one broker release, which the test names.
	AboutClient About = evidence.AboutClient
	// AboutBroker is a claim about the broker, for which any client would do. [NoClient] implies it.
	AboutBroker About = evidence.AboutBroker
	// AboutRelease is a claim about one broker release, which the test names, and not about the client.
	AboutRelease About = evidence.AboutRelease
)

// Combination is an entry of [Case.KnownBad] or [Case.KnownGood]: a client version and a broker version. An empty
// version matches any.
type Combination struct {
	Client string `json:"client,omitempty"`
	Broker string `json:"broker,omitempty"`
	// Evidence describes what was measured, and its cause.
	Evidence string `json:"evidence,omitempty"`
	// Helps is the workaround for these versions. Empty means that there is none.
	Helps string `json:"helps,omitempty"`
	// Fails names the one wait that is known to fail, by the claim text given to Within, Holds or Recovers.
	// BROKERFAULT_SCALE does not extend that wait's budget. An entry with Open needs Fails or Check, because a failure
	// of another wait counts as new.
	Fails string `json:"fails,omitempty"`
	// Open, if not empty, marks a bug that no release fixes, or whose fix go.mod does not select. The text says which,
	// and where the bug is reported. The test runs and its verdict is recorded, but the listed failure skips the test
	// instead of failing it, so that an unfixed bug does not keep a suite red. If the claim holds with the tested
	// versions and Sometimes is not set, the test fails, because the entry is wrong.
	Open string `json:"open,omitempty"`
	// Sometimes marks a flaky failure: the claim may fail or hold.
	// It needs Check or Fails.
	Sometimes bool `json:"sometimes,omitempty"`
	// Check is the ID of the check that fails (see [Env.Named]). It takes precedence over Fails.
	// A version that fails several checks has one entry for each.
	Check string `json:"check,omitempty"`
	// Symptom is how the check fails. Any other symptom is a new failure. Empty matches any symptom.
	//
	// With Check or Symptom, or if the wait is named, the scenario runs its remaining checks after
	// the listed failure. Otherwise it ends there.
	Symptom Symptom `json:"symptom,omitempty"`
	// Versions is the range of affected client versions: ">=v1.19.0 <v1.22.4", with "||" between several intervals. It
	// must contain Client, the version that was tested. The other versions are only assumed to fail, so with them the
	// test passes if the claim holds. Empty means only Client.
	Versions string `json:"versions,omitempty"`
	// Row is the name of the row of [Env.Run] that has the bug. Join the names of nested rows with a slash. An entry without
	// Row covers only the first row that fails as it describes, and the checks outside all rows.
	Row string `json:"row,omitempty"`
}

func (c Case) private() *subject.Case {
	convert := func(all []Combination) (converted []evidence.Combination) {
		if all != nil {
			converted = make([]evidence.Combination, len(all))
		}
		for i, one := range all {
			converted[i] = evidence.Combination(one)
		}
		return converted
	}
	var inference *subject.Inference
	if c.Client.inferred {
		inference = new(subject.Inference)
	}
	return &subject.Case{
		Name: c.Name, Claim: c.Claim, Issue: c.Issue, Broker: strings.ToLower(c.Broker), Client: c.Client.private(), About: c.About,
		NoFault: c.NoFault, Shares: c.Shares, Concurrent: c.Concurrent, Cohort: c.Cohort, Help: c.Help,
		KnownBad: convert(c.KnownBad), KnownGood: convert(c.KnownGood), Inference: inference,
	}
}

// Client identifies a client library by one of its functions, so that the reported version is the version that the test
// was built with.
type Client struct {
	// Module is the module path. For a wrapper it is the wrapper's module, or its package if it is part of
	// the service. Results then also name the library that the wrapper is built on.
	Module string
	// Symbol is any function of the module, such as kgo.NewClient, or a value of one of its types that has methods.
	Symbol any

	none, program, inferred bool
}

// Program returns the [Client] for a test of a program in any language, which is identified only by its name:
//
//	env := testenv.Incident(t, issue, testenv.Program("billing"))
//
// [Env.RunProgram] starts the program. It is judged like any other client, but it has no version, so faultgate cannot
// look up its known bugs.
func Program(name string) Client { return Client{Module: name, program: true} }

// NoClient is for a test that speaks the broker's protocol itself, so a failed claim is blamed on the broker. The broker
// is not blamed for numbered messages that the test's consumer has received but has not reported as handled.
//
// The case also fails if the broker has to be killed in a graceful stop, if it cannot start again after a fault, or if a
// graceful fault makes it forget an acknowledgement or a commit of a numbered topic. The broker is not blamed for those if the
// machine lacked CPU time, memory, files or a port, if another fault of its nodes was active or may have made it forget, or after
// a RestartWith that does more than upgrade a release within its major version. Nor is it blamed for the stop of a Kafka node whose
// peers had exited before it, or for the start of an attached broker or of a spare that has never run.
var NoClient = Client{none: true}

// Version returns the version of Module that the test was built with. It returns FORK@VERSION if the module is replaced
// by a fork, "unversioned" if it is built from a directory or is not in the build, and "" for [NoClient] and a
// [Program].
func (c Client) Version() string { return c.private().Version() }

func (c Client) private() subject.Client {
	return subject.Client{Module: c.Module, Symbol: c.Symbol, IsNone: c.none, IsProgram: c.program}
}
