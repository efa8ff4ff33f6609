package trial

// Names returns those of the single-fault trials that a client can have, in the order in which they start.
func (s Sweep[D]) Names() (names []string) {
	for _, trial := range s.possible() {
		names = append(names, trial.String())
	}
	return names
}
