package history

import "time"

// Sample is one observation of what a client does besides moving records. One of its fields is set.
type Sample struct {
	Retries *Retries `json:"retries,omitempty"`
	Profile *Profile `json:"profile,omitempty"`
	Census  *Census  `json:"census,omitempty"`
}

// Retries counts what clients have attempted during a fault, or during a part of it. A count is zero if it was not taken.
type Retries struct {
	// Fault names the fault, or is empty if that is the latest one.
	Fault string        `json:"fault,omitempty"`
	Took  time.Duration `json:"took_ns"`
	// Stalled is how much of that time a busy machine or a slow broker may have kept the clients from retrying.
	Stalled time.Duration `json:"stalled_ns,omitempty"`
	// Clients is how many clients or workers may have retried concurrently.
	Clients int `json:"clients,omitempty"`
	// Calls counts the calls that the clients have got, or their records, and Messages those that they have sent or received.
	Calls    int `json:"calls,omitempty"`
	Messages int `json:"messages,omitempty"`

	// FailedDials counts the connections to brokers that were refused or reset, and Errors their error responses.
	FailedDials int `json:"failed_dials,omitempty"`
	Errors      int `json:"errors,omitempty"`
	// Requests counts connections and lookups, or else the requests that the fault hits, whichever are more.
	Requests int `json:"requests,omitempty"`
	// Reconnects counts how often a single producer has registered again.
	Reconnects int `json:"reconnects,omitempty"`
	// DependencyDials and DependencyCalls count the attempts to use something else than a broker, without a pause.
	DependencyDials int `json:"dependency_dials,omitempty"`
	DependencyCalls int `json:"dependency_calls,omitempty"`
	// DoubtfulCalls counts the further calls whose only pauses a busy machine may have caused.
	DoubtfulCalls int `json:"doubtful_calls,omitempty"`
}

// Profile is what a goroutine profile shows of a client. Profiles are about a second apart.
type Profile struct {
	// Running maps the name of each goroutine that was interrupted in its code to where that was. It is empty if the client has
	// had so much traffic that running means nothing.
	Running map[string]string `json:"running,omitempty"`
	// Cleared and Watched name the goroutines that have done work since the previous profile, which explains why they were running.
	// Those of Watched remain suspects until they are seen to wait.
	Cleared []string `json:"cleared,omitempty"`
	Watched []string `json:"watched,omitempty"`
}

// Counts has the number of a client's [Connections], and of each kind of its goroutines.
type Counts map[string]int

// Connections is the key of [Counts] for the open connections.
const Connections = "connections"

// Census is what the clients hold at one moment.
type Census struct {
	// IsClosed says that the clients have been closed.
	IsClosed bool `json:"closed,omitempty"`
	// Rounds counts the outages so far or, with IsClosed, how often the clients were replaced since the first such census.
	Rounds int    `json:"rounds,omitempty"`
	Held   Counts `json:"held,omitempty"`
	// OfClients has the kinds of goroutines that a constructor starts, as far as they have grown since the first census.
	OfClients map[string]bool `json:"of_clients,omitempty"`
	// Workers counts the goroutines of the service, and Closers the clients and instances that the test closes at its end.
	Workers int `json:"workers,omitempty"`
	Closers int `json:"closers,omitempty"`
	// Left has the goroutines of closed clients, if it is known which client has started each.
	Left []Leftover `json:"left,omitempty"`
}

// Leftover is a group of goroutines that one producer or consumer has started.
type Leftover struct {
	// Function is their entry function. Origin is more precise, because many goroutines may share a helper.
	Function string `json:"function"`
	Origin   string `json:"origin"`
	Client   int64  `json:"client"`
	Count    int    `json:"count"`
	// FollowsFirstUse says that the library had been used before that client was created.
	FollowsFirstUse bool `json:"follows_first_use,omitempty"`
	// EndsElsewhere says that goroutines of this origin have started and ended with another client.
	EndsElsewhere bool `json:"ends_elsewhere,omitempty"`
}

// Samples are those of a history, in order.
type Samples struct {
	Retries  []*Retries
	Profiles []*Profile
	Censuses []*Census
}

func (s *Samples) add(next *Sample) {
	if next.Retries != nil {
		s.Retries = append(s.Retries, next.Retries)
	}
	if next.Profile != nil {
		s.Profiles = append(s.Profiles, next.Profile)
	}
	if next.Census != nil {
		s.Censuses = append(s.Censuses, next.Census)
	}
}

// Size returns about how many values the sample has.
func (s *Sample) Size() int {
	size := 1
	if p := s.Profile; p != nil {
		size += len(p.Running) + len(p.Cleared) + len(p.Watched)
	}
	if c := s.Census; c != nil {
		size += len(c.Held) + len(c.Left)
	}
	return size
}
