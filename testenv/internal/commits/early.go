package commits

import "slices"

// EarlyCommit returns the first committed position beyond the message at offset, which was never handled. found is true
// only if the group reached that position before it handled any later message of the partition. If it handled a later
// message first, the consumer has skipped the message, and the commit is not the cause of the loss.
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
