package supervisor

// The supervisor reads requests from its standard input and writes answers to
// its standard output, one JSON document a line.

type request struct {
	Op string `json:"op"` // start, signal, engine, mark
	ID int    `json:"id,omitempty"`

	Command
	Signal int    `json:"signal,omitempty"`
	Engine Engine `json:"engine,omitzero"`
}

type answer struct {
	ID    int    `json:"id"`
	Op    string `json:"op"` // started, ended
	PID   int    `json:"pid,omitempty"`
	Error string `json:"error,omitempty"` // why it has not started, or how it has exited; empty for exit status 0
}

const (
	opStart   = "start"
	opSignal  = "signal"
	opEngine  = "engine"
	opMark    = "mark"
	opStarted = "started"
	opEnded   = "ended"
)
