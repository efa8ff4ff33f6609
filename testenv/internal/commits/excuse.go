package commits

// Excuse is the evidence for which the rules accept a setback, or a repeat of a committed message.
type Excuse int

// [Excuse.String] describes each excuse.
const (
	None Excuse = iota
	Undone
	Anonymous
	Overwritten
	Truncated
	Forgotten
	Unseen
	Resumed
	Unconfirmed
	BeforeFault
	InFlight
)

var excuses = [...]string{
	None:        "nothing explains it",
	Undone:      "the fault has moved the group's position back, without a commit of the client",
	Anonymous:   "the group's position went back after the fault began, and the links cannot tell whether the client has moved it",
	Overwritten: "a commit that the fault has delayed has overwritten a later one",
	Truncated:   "the fault has removed messages that the group had consumed",
	Forgotten:   "after the fault, the broker has delivered acknowledged messages again",
	Unseen:      "the fault may have undone commits, and the group's state could not be read when messages came again",
	Resumed:     "the consumer had fetched its position before their commit was confirmed",
	Unconfirmed: "the client's latest commit had no successful response when they came again",
	BeforeFault: "they came again before the first fault",
	InFlight:    "their second delivery may have preceded their commit",
}

func (e Excuse) String() string { return excuses[e] }
