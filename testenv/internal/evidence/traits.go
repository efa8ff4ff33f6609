package evidence

// TraitsAttr is the test attribute that holds one [Trait] as JSON. A test may set it any number of times.
const TraitsAttr = "trait"

// ByDefault ends the name of a trait that a client has with its default settings.
const ByDefault = " by default"

// Trait is a property of a client that is neither right nor wrong, such as a field of its requests or its latency.
// A comparison reports the traits that differ between two versions for the same case.
type Trait struct {
	// Name is unique in its case, and in the protocol's words: "Produce acks".
	Name string `json:"name"`
	// Value is the observed text, for a trait that is the same in every run.
	Value string `json:"value,omitempty"`
	// Samples are repeated measurements, in place of Value. Less is better.
	Samples []float64 `json:"samples,omitempty"`
	// Unit is that of the samples: "ms".
	Unit string `json:"unit,omitempty"`
	// Blocks says that another Value breaks users, as when a key moves to another partition.
	Blocks bool `json:"blocks,omitempty"`
}
