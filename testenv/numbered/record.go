package numbered

// recorder is the second step of a topic. It appends to the history what the handler, the group and the faults have done.
type recorder struct {
	feeder
	group
	eviction
	excuses
	removals
	poison
	sends   sendLog
	stops   *stops
	shots   *shots
	results *results
}
