package evidence

// KindAttr is the test attribute that holds a [Kind]. If a test sets the attribute twice, faultgate uses the first
// value. Creating an Env always sets [PlainCase], so a sweep, an exploration or a trial sets its kind before it creates
// the Env.
const KindAttr = "kind"

// Kind is the type of a case. It determines how a comparison runs and repeats the case.
type Kind string

// The kinds of cases.
const (
	// PlainCase reproduces an incident, or tests one claim of a conformance suite.
	PlainCase Kind = "case"
	// SweepCase is the fault-free run of a sweep, from which the sweep derives its trials.
	SweepCase Kind = "sweep"
	// ExplorationCase runs random episodes. Its trials are the schedules that have failed, so it may have none.
	ExplorationCase Kind = "exploration"
	// TrialCase is a trial of a sweep or an exploration. It is named PARENT/TRIAL.
	TrialCase Kind = "trial"
	// OrdinaryTest is a test of the user's module that names no case. Only faultgate sets this kind.
	OrdinaryTest Kind = "test"
)

// About says whether a case's verdict depends on the client's version only ([AboutClient]), on the broker's version
// only ([AboutBroker]), on neither ([AboutRelease]), or on both (the zero value). Package testenv says when to use each
// value.
type About string

// The zero value is both client and broker.
const (
	AboutClient  About = "client"
	AboutBroker  About = "broker"
	AboutRelease About = "release"
)

// Client reports whether another version of the client can change the verdict.
func (a About) Client() bool { return a != AboutBroker && a != AboutRelease }

// Broker reports whether another version of the broker, in the settings, can change the verdict.
func (a About) Broker() bool { return a != AboutClient && a != AboutRelease }
