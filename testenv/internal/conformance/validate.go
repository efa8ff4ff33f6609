package conformance

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv"
)

// validator compares a history with the contents of the topic.
type validator struct {
	*history
	Promises
	// due are the values that were acknowledged before the topic was read.
	due    []string
	log    [][]Record
	copies map[string]int
	keys   map[string]string // by value, if the client has keys
}

func newValidator(h *history, p Promises, due []string, log [][]Record) *validator {
	v := &validator{history: h, Promises: p, due: due, log: log, copies: map[string]int{}, keys: map[string]string{}}
	for _, r := range slices.Concat(log...) {
		if v.copies[r.Value]++; p.Key != nil && h.isKnown(r.Value) {
			v.keys[r.Value] = p.Key(h.text(r.Value))
		}
	}
	return v
}

// rule is a safety property: further events cannot undo a violation.
type rule struct {
	id, claim string
	symptom   testenv.Symptom
	offenders func(*validator) []string
}

var topicRules = []rule{
	{"topic/no-loss", "every acknowledged record is stored", testenv.Loss, (*validator).lost},
	{"topic/no-duplicates", "no acknowledged record is stored more often than promised", testenv.Duplicates, (*validator).duplicated},
	{"topic/order", "each caller's records are stored in order", testenv.Order, (*validator).storedLate},
	{"topic/no-phantoms", "only records that were sent are stored", testenv.Phantom, (*validator).neverSent},
}

var consumerRules = []rule{
	{"consumer/no-early-commit", "no record is committed before it is handled", testenv.Loss, (*validator).committedEarly},
	{"consumer/order", "records are delivered in the promised order", testenv.Order, (*validator).deliveredLate},
	{"consumer/no-phantoms", "no aborted or unknown record is delivered", testenv.Phantom, (*validator).phantoms},
	{"consumer/no-replay", "a restarted consumer gets no committed record", testenv.Duplicates, (*validator).replayed},
}

// These rules go beyond the basic contract of a client.
var (
	keyRule    = rule{"topic/key-affinity", "records with the same key are stored in one partition", testenv.Order, (*validator).strayed}
	retryRule  = rule{"consumer/retry-order", "no record overtakes one whose handler has failed", testenv.Order, (*validator).overtookRetry}
	rewindRule = rule{"consumer/no-rewind", "the group never goes back to records that it had committed before the fault", testenv.Duplicates, (*validator).rewound}
)

func (v *validator) list(offenders func(*validator) []string) []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return offenders(v)
}

// offence returns an error that shows the first offenders, or nil if there are none.
func offence(what string, offenders []string) error {
	const shown = 4
	switch n := len(offenders); {
	case n == 0:
		return nil
	case n > shown:
		return fmt.Errorf("%s: %s and %d more", what, strings.Join(offenders[:shown], ", "), n-shown)
	}
	return fmt.Errorf("%s: %s", what, strings.Join(offenders, ", "))
}

// placed is a stored record with its history.
type placed struct {
	Record
	*entry
	partition int
}

func (p placed) String() string {
	return fmt.Sprintf("%s (partition %d, offset %d)", p.Value, p.partition, p.Offset)
}

func (p placed) below(offsets []int64) bool {
	return p.partition < len(offsets) && p.Offset < offsets[p.partition]
}

// stored yields the records that a consumer must get, in the order of each partition.
func (v *validator) stored() iter.Seq[placed] {
	return func(yield func(placed) bool) {
		for partition, records := range v.log {
			for _, r := range records {
				if e := v.find(r.Value); e != nil && e.outcome != aborted && !yield(placed{r, e, partition}) {
					return
				}
			}
		}
	}
}

func (v *validator) where(offends func(placed) bool) (found []string) {
	for p := range v.stored() {
		if offends(p) {
			found = append(found, p.String())
		}
	}
	return found
}

func (v *validator) lost() []string {
	return slices.DeleteFunc(slices.Clone(v.due), func(value string) bool { return v.copies[value] > 0 })
}

// lostByBroker returns the reference client's lost records.
func (v *validator) lostByBroker() []string {
	return slices.DeleteFunc(v.lost(), func(value string) bool { return v.find(value).caller != reference })
}

func (v *validator) duplicated() []string {
	return v.where(func(p placed) bool {
		return !v.Repeats && p.caller != reference && p.outcome == acknowledged && v.copies[p.Value] > 1
	})
}

// storedLate ignores duplicates and failed calls: an abandoned attempt may arrive at any time.
func (v *validator) storedLate() []string {
	return v.inversions("stored after", func(p placed) (caller, rank int) {
		if p.caller == reference || p.outcome != acknowledged {
			return 0, 0
		}
		if rank = p.call; !v.Repeats {
			rank, _ = strconv.Atoi(p.Value)
		}
		return p.caller, rank
	})
}

// inversions returns the records that rank lower than an earlier one of the same partition, key and caller,
// and names that one. It skips duplicates, and records of rank zero.
func (v *validator) inversions(relation string, rankOf func(placed) (caller, rank int)) (found []string) {
	type lane struct {
		partition, caller int
		key               string
	}
	highest, holder := map[lane]int{}, map[lane]string{}
	for p := range v.stored() {
		caller, rank := rankOf(p)
		switch l := (lane{p.partition, caller, v.keys[p.Value]}); {
		case rank == 0 || v.copies[p.Value] > 1:
		case rank < highest[l]:
			found = append(found, fmt.Sprintf("%v [%s %s]", p, relation, holder[l]))
		default:
			highest[l], holder[l] = rank, p.Value
		}
	}
	return found
}

// strayed returns the client's records that are in another partition than one with the same key.
func (v *validator) strayed() []string {
	home := map[string]int{}
	return v.where(func(p placed) bool {
		if v.Key == nil || p.Key == "" || p.caller == reference {
			return false
		}
		if _, seen := home[p.Key]; !seen {
			home[p.Key] = p.partition
		}
		return home[p.Key] != p.partition
	})
}

func (v *validator) neverSent() (found []string) {
	for _, r := range slices.Concat(v.log...) {
		if v.find(r.Value) == nil {
			found = append(found, fmt.Sprintf("%.40q", r.Value))
		}
	}
	return found
}

// committedAt returns when the record was first seen to be committed, or zero.
func (v *validator) committedAt(p placed) int {
	for _, c := range v.commits {
		if p.below(c.offsets) {
			return c.at
		}
	}
	return 0
}

func (v *validator) committedEarly() (found []string) {
	for p := range v.stored() {
		switch at := v.committedAt(p); {
		case at > 0 && p.handled == 0 && len(p.deliveries) == 0:
			found = append(found, p.String()+" [never delivered]")
		case at > 0 && (p.handled == 0 || p.handled > at):
			found = append(found, p.String())
		}
	}
	return found
}

// deliveredLate compares first deliveries only, since a group may go back to its committed offset.
func (v *validator) deliveredLate() []string {
	return v.inversions("delivered before", func(p placed) (caller, rank int) {
		if v.AnyOrder || len(p.deliveries) == 0 {
			return 0, 0
		}
		return 0, p.deliveries[0].at
	})
}

// overtookRetry returns the records that were last delivered before an earlier one, which had failed, was handled.
func (v *validator) overtookRetry() []string {
	type lane struct {
		partition int
		key       string
	}
	retried := map[lane]int{}
	return v.where(func(p placed) bool {
		if v.AnyOrder || len(p.deliveries) == 0 || v.copies[p.Value] > 1 {
			return false
		}
		l := lane{p.partition, v.keys[p.Value]}
		overtook := p.deliveries[len(p.deliveries)-1].at < retried[l]
		if p.rejected && len(p.deliveries) > 1 {
			retried[l] = max(retried[l], p.handled)
		}
		return overtook
	})
}

func (v *validator) phantoms() (found []string) {
	for i, e := range v.entries {
		if e.outcome == aborted && len(e.deliveries) > 0 {
			found = append(found, fmt.Sprintf("%d (aborted)", i+1))
		}
	}
	for _, value := range v.foreign {
		if v.copies[value] == 0 {
			found = append(found, fmt.Sprintf("%.40q", value))
		}
	}
	return found
}

func (v *validator) replayed() []string {
	return v.where(func(p placed) bool {
		return !v.Replays && v.copies[p.Value] == 1 && slices.ContainsFunc(p.deliveries, func(d delivery) bool { return p.elsewhere || p.below(v.resumed[d.member]) })
	})
}

// rewound returns the records below the floor that were later delivered again, or seen to be uncommitted.
func (v *validator) rewound() []string {
	return v.where(func(p placed) bool {
		again := len(p.deliveries) > 1 && p.deliveries[len(p.deliveries)-1].at > v.floor.at
		return p.below(v.floor.offsets) && v.copies[p.Value] == 1 &&
			(again || slices.ContainsFunc(v.commits, func(c commit) bool { return c.at > v.floor.at && !p.below(c.offsets) }))
	})
}

// outstanding leaves out committed records, which will not come any more: committedEarly reports those.
func (v *validator) outstanding() []string {
	return v.where(func(p placed) bool { return p.handled == 0 && v.committedAt(p) == 0 })
}

func (v *validator) unhandledRecords() []string {
	return v.where(func(p placed) bool { return p.handled == 0 })
}

func (v *validator) uncommitted() []string {
	return v.where(func(p placed) bool { return v.committedAt(p) == 0 })
}

// deliveredTwice returns those of the values that were delivered more than once.
func (h *history) deliveredTwice(values []string) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(values), func(value string) bool { return len(h.find(value).deliveries) < 2 })
}
