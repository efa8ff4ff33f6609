package acceptance

import (
	"cmp"
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// storing is a case whose consumer stores each message in a table.
type storing struct {
	// prepare runs first. It may be nil.
	prepare func(compactedCase, *table)
	// store is the handler. Nil inserts the value.
	store func(c compactedCase, d *table, value string)
	// arrange puts a list into the order in which the source returns it. Nil reads the table with FromSQL.
	arrange func([]string)
	// shared is a table that other cases use too. Nil gives the case its own.
	shared *table
}

func (s storing) run(c compactedCase) {
	d := cmp.Or(s.shared, new(table))
	if s.prepare != nil {
		s.prepare(c, d)
	}
	from := numbered.FromSQL(d.open(c), "order_id")
	if s.arrange != nil {
		from = numbered.FromFunc(func(ctx context.Context) ([]string, error) {
			all, err := d.list(ctx)
			s.arrange(all)
			return all, err
		})
	}
	c.orders.ReadResults(from)
	c.handleWith(func(r *kgo.Record) {
		if s.store == nil {
			d.insert(string(r.Value))
		} else {
			s.store(c, d, string(r.Value))
		}
	})
	c.orders.Feed()
	c.env.Inject(ownFault())
	c.orders.Append(200)
	c.orders.RequireHandled(short)
}

// The message at the place victim follows the fault. The consumer gets it in one batch with its neighbors.
const victim, afterVictim = 190, 191

func dropsVictim(_ compactedCase, d *table, value string) {
	if placeOf(value) != victim {
		d.insert(value)
	}
}

func repeatsVictim(_ compactedCase, d *table, value string) {
	d.insert(value)
	if placeOf(value) == victim {
		d.insert(value)
	}
}

// swapsVictim returns a handler that stores the victim some time after the next message.
func swapsVictim(after time.Duration) func(compactedCase, *table, string) {
	return func(c compactedCase, d *table, value string) {
		dropsVictim(c, d, value)
		if placeOf(value) == afterVictim {
			poll.Sleep(c.env.Context(), after)
			d.insert(numberAt(victim, value))
		}
	}
}

func shuffle(all []string) {
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
}

func sortByNumber(all []string) { slices.Sort(all) } // All numbers have ten digits.

func sortByLastDigit(all []string) {
	slices.SortStableFunc(all, func(a, b string) int { return cmp.Compare(a[len(a)-1], b[len(b)-1]) })
}

func TestResultsShowLossAndDuplicates(t *testing.T) {
	t.Parallel()
	once := numbered.Spec{ExactlyOnce: true}
	overwrites := func(_ compactedCase, d *table, value string) {
		d.insert(value)
		if placeOf(value) == 200 {
			d.remove(numberAt(20, value))
		}
	}
	rewinds := func(_ compactedCase, d *table, value string) {
		d.insert(value)
		if placeOf(value) == victim {
			d.insert(numberAt(1, value))
		}
	}
	// rollsBack is a correct handler whose uncommitted row is visible.
	rollsBack := func(c compactedCase, d *table, value string) {
		if placeOf(value) == victim {
			d.insert(value)
			poll.Sleep(c.env.Context(), time.Second)
			d.remove(value)
			poll.Sleep(c.env.Context(), time.Second)
		}
		d.insert(value)
	}
	// glitch makes each third list lack one old value, and have another twice, as a scan can while values move.
	lists := 0
	glitch := func(all []string) {
		lists++
		if lists%3 == 0 && len(all) > 5 {
			all[2] = all[3]
		}
	}
	runScripted(t, map[string]scriptedCase{
		"correct":                 {spec: once, steps: storing{}.run},
		"a loss":                  {fails: "not handled: #190", steps: storing{store: dropsVictim}.run},
		"a rewind":                {fails: "committed, and handled again: #1 ", steps: storing{store: rewinds}.run},
		"an allowed duplicate":    {steps: storing{store: repeatsVictim}.run},
		"a forbidden duplicate":   {spec: once, fails: "handled twice: #190", steps: storing{store: repeatsVictim}.run},
		"a result is overwritten": {fails: "had 1 of them earlier, so they were rolled back", steps: storing{store: overwrites}.run},
		"a rollback and a retry":  {spec: once, steps: storing{store: rollsBack}.run},
		"a list is no snapshot":   {spec: numbered.Spec{ExactlyOnce: true, AnyOrder: true}, steps: storing{arrange: glitch}.run},
	})
}

func TestOrderOfResultsIsJudgedAsFarAsTheListShowsIt(t *testing.T) {
	t.Parallel()
	const swapped, unordered = "out of order: #191", "does not list the results in the order in which they were stored"
	// commitsLate is a correct consumer with a worker for each partition. A row gets its ID first, and is visible later.
	commitsLate := func(c compactedCase) {
		d := new(table)
		c.orders.ReadResults(numbered.FromFunc(func(ctx context.Context) ([]string, error) {
			all, err := d.list(ctx)
			return slices.DeleteFunc(all, func(row string) bool { return strings.HasPrefix(row, "open") }), err
		}))
		for range 2 {
			c.handleWith(func(r *kgo.Record) {
				d.insert("open" + string(r.Value))
				poll.Sleep(c.env.Context(), time.Duration(r.Partition)*45*time.Millisecond)
				d.change(func() { d.rows[slices.Index(d.rows, "open"+string(r.Value))] = string(r.Value) })
			})
		}
		c.orders.Feed()
		c.env.Inject(ownFault())
		c.orders.RequireHandled(4 * short)
	}
	// overtakes stores a message before one with a lower number, as two concurrent senders can.
	overtakes := func(c compactedCase, _ *table) {
		write := func(value []byte) error { return c.write(value, value) }
		require.NoError(c.t, c.orders.Send(func(first []byte) error { return errors.Join(c.orders.Send(write), write(first)) }))
	}
	swapsFirst := func(_ compactedCase, d *table, value string) {
		d.insert(value)
		if placeOf(value) == 1 {
			d.change(func() { d.rows[0], d.rows[1] = d.rows[1], d.rows[0] })
		}
		if placeOf(value) == victim { // The list is then not sorted by number either.
			d.change(func() { slices.Reverse(d.rows[len(d.rows)-2:]) })
		}
	}
	cases := map[string]scriptedCase{
		"stored out of turn":                   {steps: storing{prepare: overtakes}.run},
		"stored out of turn, sorted by number": {omits: unordered, steps: storing{prepare: overtakes, arrange: sortByNumber}.run},
		"stored out of turn, and swapped":      {fails: "out of order: #1 ", steps: storing{prepare: overtakes, store: swapsFirst}.run},

		"a swap between two reads":    {fails: swapped, steps: storing{store: swapsVictim(0)}.run},
		"a swap that is allowed":      {spec: numbered.Spec{AnyOrder: true}, steps: storing{store: swapsVictim(0), arrange: shuffle}.run},
		"a swap, sorted by number":    {fails: swapped, steps: storing{store: swapsVictim(moment), arrange: sortByNumber}.run},
		"sorted by number":            {steps: storing{arrange: sortByNumber}.run},
		"visible out of the ID order": {spec: numbered.Spec{Partitions: 2}, steps: commitsLate},
	}
	orders := map[string]func([]string){"a map": shuffle, "by a hash": sortByLastDigit, "newest first": slices.Reverse[[]string]}
	for name, arrange := range orders {
		cases[name] = scriptedCase{omits: unordered, steps: storing{arrange: arrange}.run}
		cases["a swap, "+name] = scriptedCase{fails: swapped, steps: storing{store: swapsVictim(moment), arrange: arrange}.run}
	}
	runScripted(t, cases)
}

func TestValuesFromBeforeTheCaseAreNoResults(t *testing.T) {
	t.Parallel()
	earlierRun := func(_ compactedCase, d *table) {
		d.rows = []string{"a seed", "17"}
		for i := range 2500 {
			d.rows = append(d.rows, strconv.Itoa(2_000_000_001+i))
		}
	}
	truncates := func(_ compactedCase, d *table, value string) {
		if placeOf(value) == 1 {
			d.change(func() { d.rows = nil })
		}
		d.insert(value)
	}
	upserts := func(_ compactedCase, d *table, value string) { d.upsert(value) }
	// has stands for an earlier run that happened to have the same numbers.
	has := func(from, to int) func(compactedCase, *table) {
		return func(c compactedCase, d *table) {
			for place := from; place <= to; place++ {
				d.rows = append(d.rows, c.number(place))
			}
		}
	}
	afterAppend := func(c compactedCase, d *table) {
		earlierRun(c, d)
		c.orders.Append(200)
	}
	lateDatabase := func(c compactedCase, d *table) {
		earlierRun(c, d)
		d.err = errors.New("the database is starting")
		time.AfterFunc(time.Second, func() { d.fail(nil) })
	}
	once := numbered.Spec{ExactlyOnce: true}
	runScripted(t, map[string]scriptedCase{
		"correct":                    {spec: once, steps: storing{prepare: earlierRun}.run},
		"a loss":                     {fails: "not handled: #190", steps: storing{prepare: earlierRun, store: dropsVictim}.run},
		"a loss in the backlog":      {fails: "not handled: #190", steps: storing{prepare: afterAppend, store: dropsVictim}.run},
		"the service truncates":      {spec: once, steps: storing{prepare: earlierRun, store: truncates}.run},
		"an upsert":                  {spec: once, steps: storing{prepare: earlierRun, store: upserts}.run},
		"they are first seen late":   {spec: once, steps: storing{prepare: lateDatabase}.run},
		"one has a message's number": {rejects: "0190 before the case", steps: storing{prepare: has(victim, victim), store: upserts}.run},
		"all have such numbers":      {rejects: "0001 before the case", steps: storing{prepare: has(1, 9999), store: upserts}.run},
	})
}

func TestColumnMayHaveAnyType(t *testing.T) {
	t.Parallel()
	envelope := numbered.Spec{
		Encode: func(number string) []byte { return []byte("order-" + number) },
		Decode: func(value []byte) (string, error) { return strings.TrimPrefix(string(value), "order-"), nil },
	}
	numberOf := func(row string) int64 {
		n, _ := strconv.ParseInt(strings.TrimPrefix(row, "order-"), 10, 64)
		return n
	}
	cases := map[string]scriptedCase{}
	for name, cell := range map[string]func(string) driver.Value{
		"the value as bytes": func(row string) driver.Value { return []byte(row) },
		"the padded value":   func(row string) driver.Value { return row + "   " },
		"an integer":         func(row string) driver.Value { return numberOf(row) },
		"a float":            func(row string) driver.Value { return float64(numberOf(row)) },
		"a float as text":    func(row string) driver.Value { return fmt.Sprint(float64(numberOf(row))) },
		"a decimal":          func(row string) driver.Value { return fmt.Appendf(nil, "%d.00", numberOf(row)) },
	} {
		cases[name] = scriptedCase{spec: envelope, steps: storing{prepare: func(_ compactedCase, d *table) { d.cell = cell }}.run}
	}
	runScripted(t, cases)
}

func TestUnreadableResultsBlameNobody(t *testing.T) {
	t.Parallel()
	failsFor := func(d time.Duration, err error) func(compactedCase, *table) {
		return func(_ compactedCase, db *table) {
			db.fail(err)
			time.AfterFunc(d, func() { db.fail(nil) })
		}
	}
	failsAtVictim := func(d time.Duration) func(compactedCase, *table, string) {
		return func(c compactedCase, db *table, value string) {
			if placeOf(value) == victim {
				failsFor(d, errors.New("connect to postgres://shop:s3cret@db/shop: refused"))(c, db)
			}
			db.insert(value)
		}
	}
	noTable := errors.New(`relation "charges" does not exist`)
	reads := func(list func(context.Context) ([]string, error)) func(compactedCase) {
		return func(c compactedCase) {
			c.orders.ReadResults(numbered.FromFunc(list))
			c.handleWith(func(*kgo.Record) {})
			c.orders.Append(1)
			c.orders.RequireHandled(short)
		}
	}
	runScripted(t, map[string]scriptedCase{
		"the table is created late":    {steps: storing{prepare: failsFor(3*time.Second, noTable)}.run},
		"the table is never created":   {rejects: noTable.Error(), steps: storing{prepare: failsFor(2*budget, noTable)}.run},
		"reads fail beyond the budget": {steps: storing{store: failsAtVictim(2 * short)}.run},
		"reads keep failing": {
			rejects: "connect to postgres://[hidden]@db/shop: refused", steps: storing{store: failsAtVictim(budget)}.run,
		},
		"several columns": {rejects: `it has 2 columns ["id" "order_id"]`, steps: func(c compactedCase) {
			c.orders.ReadResults(numbered.FromSQL(new(table).open(c), "*"))
		}},
		"the function panics": {rejects: "no bucket", steps: reads(func(context.Context) ([]string, error) { panic("no bucket") })},
		"the function hangs": {rejects: "context deadline exceeded", steps: reads(func(ctx context.Context) ([]string, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})},
	})
}

func TestMistakesWithResultsEndTheCase(t *testing.T) {
	t.Parallel()
	declare := func(c compactedCase) { c.orders.ReadResults(numbered.FromFunc(new(table).list)) }
	wraps := func(_ compactedCase, d *table, value string) { d.insert("<" + value + ">") }
	invents := func(_ compactedCase, d *table, value string) {
		d.insert(value)
		if placeOf(value) == victim {
			d.insert("99999")
		}
	}
	reportsToo := func(c compactedCase, d *table, value string) {
		d.insert(value)
		c.orders.Handled([]byte(value))
	}
	marksVictim := numbered.Spec{Poison: func(number string) bool { return placeOf(number) == victim }}
	runScripted(t, map[string]scriptedCase{
		"another format":    {rejects: `0001>", which is no message`, steps: storing{store: wraps}.run},
		"a phantom":         {fails: `"99999"`, advises: "read only the values or the numbers", steps: storing{store: invents}.run},
		"a poison message":  {spec: marksVictim, rejects: "the query of FromSQL has message #190", steps: storing{}.run},
		"Handled afterward": {rejects: "both Handled and ReadResults", steps: storing{store: reportsToo}.run},
		"nothing is stored": {rejects: "has no result for partition 0", steps: storing{store: func(compactedCase, *table, string) {}}.run},
		"no source":         {rejects: "empty Results", steps: func(c compactedCase) { c.orders.ReadResults(numbered.Results{}) }},
		"no database":       {rejects: "nil *sql.DB", steps: func(c compactedCase) { c.orders.ReadResults(numbered.FromSQL(nil, "")) }},
		"twice": {rejects: "called twice", steps: func(c compactedCase) {
			declare(c)
			declare(c)
		}},
		"Handled before": {rejects: "both Handled and ReadResults", steps: func(c compactedCase) {
			c.orders.Handled([]byte(c.number(1)))
			declare(c)
		}},
	})
}

func TestSlowReadsDecideNothing(t *testing.T) {
	t.Parallel()
	// Each read takes two seconds, so the commits are seen long before their results. The consumer stores each message twice
	// until the fault, and a late read must not turn those copies into a rewind.
	runScripted(t, map[string]scriptedCase{"correct": {steps: func(c compactedCase) {
		d := new(table)
		began := time.Now()
		c.orders.ReadResults(numbered.FromFunc(func(ctx context.Context) ([]string, error) {
			defer poll.Sleep(ctx, 2*time.Second)
			return d.list(ctx)
		}))
		c.handleWith(func(r *kgo.Record) {
			d.insert(string(r.Value))
			if c.history().Query(func(s *history.State) bool { return len(s.Floors) == 0 && s.FaultAt == 0 }) {
				d.insert(string(r.Value))
			}
		}, kgo.AutoCommitInterval(100*time.Millisecond))
		c.orders.Feed()
		c.env.Inject(ownFault())
		c.orders.RequireHandled(time.Second)
		d.change(func() {
			assert.Less(c.t, d.queries, int(time.Since(began)/(2*time.Second)), "the reads have no pauses")
		})
	}}})
}

// This test needs real sockets, because only package net reports the addresses that it dials.
func TestResultsMustNotBeReadThroughTheLink(t *testing.T) {
	t.Parallel()
	server, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer server.Close()
	o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
		c := startTopic(t, env, numbered.Spec{})
		link := env.Link("the database", server.Addr().String())
		c.orders.ReadResults(numbered.FromFunc(func(ctx context.Context) ([]string, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", link.Address())
			if err != nil {
				return nil, err
			}
			return nil, conn.Close()
		}))
	})
	o.RequireVerdict("environment", "through the link to the database")
}
