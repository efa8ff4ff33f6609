package check

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// Overtaken returns the records that are not handled, although a later record of their partition and key is. If order is
// promised, each of them is certain to violate either [ConsumerComplete] or [ConsumerOrder].
func Overtaken(v *View) (found []Placed) {
	if v.unordered() {
		return nil
	}
	// The search goes backward, so that it neither loads nor remembers a backlog behind the latest delivery.
	for partition, records := range slices.Backward(v.Read.Partitions) {
		isPassed := map[lane]bool{}
		for _, r := range slices.Backward(records) {
			if r.ID == 0 || v.is(r.ID, history.Aborted) {
				continue
			}
			isDelivered, needsHandling, marks := v.Progress(r.ID)
			switch in := v.laneOf(Placed{Stored: r, Partition: partition}, 0); {
			case v.Copies(r.ID) > 1 || marks.Discarded: // The rule of order skips these.
			case isDelivered:
				isPassed[in] = true
			case needsHandling && isPassed[in]:
				found = append(found, Placed{r, v.Record(r.ID), partition})
			}
		}
	}
	slices.Reverse(found)
	return found
}
