package evidence

// KindAttr is the test attribute that holds a [Kind]. Its first value counts: a sweep or an exploration sets it
// before it creates the Env, which sets [PlainCase].
const KindAttr = "kind"

// Kind says how a comparison runs and repeats a case.
type Kind string

// The kinds of cases.
const (
	// PlainCase is an incident case or a claim.
	PlainCase Kind = "case"
	// SweepCase is the fault-free run of a sweep, whose trials follow from it.
	SweepCase Kind = "sweep"
	// ExplorationCase runs random episodes. Its trials are the schedules that have failed, so it may have none.
	ExplorationCase Kind = "exploration"
	// TrialCase is a trial of a sweep or an exploration. Its name is theirs, a slash and the trial.
	TrialCase Kind = "trial"
)
