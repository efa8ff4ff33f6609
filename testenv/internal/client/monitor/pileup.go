package monitor

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"runtime/pprof"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// LingerLimit is how long Close, and the goroutines of a closed client, may take to end. It lets a request that was
// pending time out (30 s by default), and its back-off end.
const LingerLimit = 75 * time.Second

// Census has the number of each kind of a client's goroutines or connections.
type Census map[string]int

// Grown returns the kinds whose number has grown by at least n since base, sorted.
func (c Census) Grown(base Census, n int) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c)), func(kind string) bool { return c[kind] < base[kind]+n })
}

// DescribeGrowth returns a kind with its numbers in base and now.
func (c Census) DescribeGrowth(base Census, kind string) string {
	return fmt.Sprintf("%s (%d, then %d)", kind, base[kind], c[kind])
}

// MinAbandoned is the fewest goroutines of one kind that count as a pile-up in a case.
const MinAbandoned = 3

// Abandoned returns the kinds of goroutines that belong to clients which a case has opened and never closed. base is from
// before the first fault, open is from the end of the case, and closed is from after its clients were closed.
//
// A case has too few faults to show that growth never ends. Closing shows it instead, because it ends all goroutines of a
// pool. A kind counts only if closing has ended as many as there were at first, so that a library whose Close always leaves
// some behind is not taken for a client that was never closed.
func Abandoned(base, open, closed Census) []string {
	return slices.DeleteFunc(open.Grown(base, MinAbandoned), func(kind string) bool {
		endsWithClient := base[kind] > 0 && open[kind]-closed[kind] >= base[kind]
		return !endsWithClient || closed[kind] < MinAbandoned
	})
}

// minPiledUp is the fewest further clients that count as a pile-up while they are open. A service may open a few when it first
// needs them, such as the producers of its retry topics.
const minPiledUp = 5

// Owners are those who may each keep further clients open.
type Owners struct {
	// Workers is the number of the service's goroutines before the first fault. A pool may grow to a client for each of them.
	Workers int
	// Added counts the clients and the instances of a service that the case has added since then.
	Added int
}

// PiledUp returns the kinds of goroutines that have multiplied since base, by more than their owners explain. Only those of
// [Suspect.OfClients] show a leak, because the others also grow with the partitions and the connections of one client.
func PiledUp(base, open Census, owners Owners) []string {
	return slices.DeleteFunc(open.Grown(base, minPiledUp), func(kind string) bool {
		growth := open[kind] - base[kind]
		hasMultiplied := base[kind] > 0 && growth >= MinAbandoned*base[kind]
		return !hasMultiplied || growth <= owners.Workers+owners.Added*base[kind]
	})
}

// OfClients returns those kinds of a [Suspect.Census] whose goroutines are started by an exported function of the client's
// library, such as NewClient. Methods and unexported functions start the goroutines of partitions and connections.
func (s Suspect) OfClients(kinds []string) []string {
	if len(kinds) == 0 {
		return nil
	}
	var dump strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&dump, 2) // Only this form names the creators. A Builder returns no error.
	entries := map[string]bool{}
	for _, m := range entryAndCreator.FindAllStringSubmatch(unescape(dump.String()), -1) {
		entry, creator := m[1], m[2]
		if s.owns(creator) && exportedFunction.MatchString(path.Base(creator)) {
			entries[path.Base(entry)] = true
		}
	}
	return seq.Filter(kinds, func(kind string) bool {
		entry, _, _ := strings.Cut(kind, " > ")
		return entries[entry]
	})
}

var (
	entryAndCreator = regexp.MustCompile(`(?m)^(\S+)\(.*\)\n\t.*\ncreated by (\S+)`)
	// exportedFunction matches a name such as "kgo.NewClient" or "kafka.v2.NewProducer", but no method or closure.
	exportedFunction = regexp.MustCompile(`^[a-z][\w-]*(\.v\d+)?\.[A-Z]\w*$`)
)
