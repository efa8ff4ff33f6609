package commits

import "slices"

// EarlyCommit returns the first committed position beyond a message that was never handled, if the group reached it before
// it handled any later message of the partition. Otherwise the consumer has skipped the message, and its commit has only
// followed.
func (o Observation) EarlyCommit(partition int, offset int64) (position int64, found bool) {
	i := slices.IndexFunc(o.Readings, func(r Reading) bool { return r.Offsets[partition] > offset })
	if i < 0 {
		return 0, false
	}
	passing := o.Readings[i]
	cameFirst := func(m Message) bool { return m.Offset > offset && m.Handled[0].Before(passing.At) }
	if slices.ContainsFunc(o.Partitions[partition], cameFirst) {
		return 0, false
	}
	return passing.Offsets[partition], true
}
