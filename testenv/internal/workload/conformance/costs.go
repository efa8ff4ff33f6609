package conformance

import (
	"context"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

const (
	costSamples = 7
	// After a round longer than slowRound, a client is too slow for further rounds.
	slowRound  = 2 * time.Second
	idleWindow = 500 * time.Millisecond
)

// meter measures a client without the history, which would cost more than the client does.
type meter struct {
	run  *Run
	send Send
	// consuming says that a round ends when its records are handled.
	consuming     bool
	sent, handled atomic.Int64
	traits        []evidence.Trait
}

// measureCosts reports the client's time, CPU, memory and requests. The client only has to start and close.
func measureCosts(r *Run) {
	r.Do(CreateTopic, awaitProducer, stopProducer)
	if !r.hasProducer() {
		r.env.Unsupported("the client has no producer")
	}
	m := &meter{run: r}
	alone, heapBefore := claims.Alone(), LiveHeap()
	consuming, stopConsumer := context.WithCancel(r.env.Context())
	defer stopConsumer()
	stopped := make(chan struct{})
	r.env.Go(func(context.Context) {
		defer close(stopped)
		if r.group.Exists() {
			_ = r.client.Consume(consuming, m.handle) // without a consumer, the producer is measured alone
		}
	})
	measure := func(ctx context.Context, send Send) error {
		m.send = send
		ctx, cancel := context.WithTimeout(ctx, check.ProducerLimit)
		defer cancel()
		sendOne := func() error { return m.sendNew(ctx, 1) }
		if m.start(ctx, stopped) && Latencies(ctx, "blocking send", sendOne, &m.traits) {
			m.measureLoad(ctx, alone, heapBefore)
			m.measureIdle(ctx)
		}
		return nil
	}
	if r.withProducer(measure) {
		r.Report(m.traits...)
	}
	stopConsumer()
	r.Await(check.ConsumerCloses, workload.Closed(stopped, "it is still running"))
}

// firstMeasured is where the numbers of measured records start, above those of the history.
const firstMeasured = 100_000_000

// handle counts only the measured records, which it recognizes by the length of firstMeasured.
func (m *meter) handle(value string) error {
	if len(value) == len("100000000") {
		m.handled.Add(1)
	}
	return nil
}

func (m *meter) sendNew(ctx context.Context, n int) error {
	values := make([]string, n)
	for i := range values {
		values[i] = strconv.FormatInt(firstMeasured+m.sent.Add(1), 10)
	}
	return m.send(ctx, values...)
}

// start sends one record, and reports whether it was acknowledged and handled. If the consumer has stopped, the
// acknowledgement is enough.
func (m *meter) start(ctx context.Context, stopped <-chan struct{}) bool {
	if m.sendNew(ctx, 1) != nil {
		return false
	}
	for m.handled.Load() == 0 {
		select {
		case <-stopped:
			return true
		case <-ctx.Done():
			return false
		case <-time.After(workload.PollInterval):
		}
	}
	m.consuming = true
	return true
}

// round sends records in one call, waits until they are handled, and reports whether that has succeeded.
func (m *meter) round(ctx context.Context, records int) bool {
	ctx, cancel := context.WithTimeout(ctx, 3*slowRound)
	defer cancel()
	if err := m.sendNew(ctx, records); err != nil {
		return false
	}
	for m.consuming && m.handled.Load() < m.sent.Load() && ctx.Err() == nil {
		time.Sleep(time.Millisecond)
	}
	return ctx.Err() == nil
}

// Latencies times repeated calls, appends the samples to traits, and reports whether every call succeeded.
func Latencies(ctx context.Context, name string, call func() error, traits *[]evidence.Trait) bool {
	t := evidence.Trait{Name: "latency of a " + name, Unit: "ms"}
	const minSamples, maxSamples = 3, 3 * costSamples
	first := time.Now()
	for len(t.Samples) < minSamples || (len(t.Samples) < maxSamples && time.Since(first) < slowRound) {
		began := time.Now()
		if call() != nil || ctx.Err() != nil {
			return false
		}
		t.Samples = append(t.Samples, float64(time.Since(began).Microseconds())/1000)
	}
	*traits = append(*traits, t)
	return true
}

// measureLoad measures the cost per record, in rounds of equal size because each round has a fixed cost. A client that
// is too slow gets no traits.
func (m *meter) measureLoad(ctx context.Context, alone func() bool, heapBefore float64) {
	_, burst := m.run.driver.Size()
	records := burst / 4
	for n := 3; n <= records; n *= 4 { // these also warm the client up
		if began := time.Now(); !m.round(ctx, n) || time.Since(began) > slowRound {
			return
		}
	}
	took := evidence.Trait{Name: "time per record", Unit: "µs"}
	cpu := evidence.Trait{Name: "CPU time per record", Unit: "µs"}
	allocations := evidence.Trait{Name: "allocations per record", Unit: "allocations"}
	heap := evidence.Trait{Name: "heap after the work", Unit: "MiB"}
	for range costSamples {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		began, cpuBefore := time.Now(), monitor.CPUTime()
		if !m.round(ctx, records) {
			return
		}
		took.Samples = append(took.Samples, float64(time.Since(began).Microseconds())/float64(records))
		cpu.Samples = append(cpu.Samples, float64((monitor.CPUTime()-cpuBefore).Microseconds())/float64(records))
		runtime.ReadMemStats(&after)
		allocations.Samples = append(allocations.Samples, float64(after.Mallocs-before.Mallocs)/float64(records))
		// The sample is at least 1 MiB, because a comparison of two smaller values would only show noise.
		heap.Samples = append(heap.Samples, max(1, LiveHeap()-heapBefore))
	}
	m.traits = append(m.traits, took)
	if alone() {
		m.traits = append(m.traits, cpu, allocations, heap)
	}
}

// LiveHeap returns the live heap in MiB. The second collection frees what pools have kept.
func LiveHeap() float64 {
	runtime.GC()
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc) / (1 << 20)
}

func (m *meter) measureIdle(ctx context.Context) {
	rules := hooks.OfBroker(m.run.driver.Links()).Frames()
	count := func() (requests, made, open int) {
		if rules != nil {
			requests = int(rules.Total(link.Up))
		}
		made, open = m.run.instruments.ConnectionCounts()
		return requests, made, open
	}
	requests := evidence.Trait{Name: "requests while idle", Unit: "per s"}
	dials := evidence.Trait{Name: "new connections while idle", Unit: "per s"}
	connections := evidence.Trait{Name: "open connections while idle", Unit: "connections"}
	poll.Sleep(ctx, idleWindow)
	for range costSamples {
		requestsBefore, madeBefore, _ := count()
		poll.Sleep(ctx, idleWindow)
		sent, made, open := count()
		requests.Samples = append(requests.Samples, float64(sent-requestsBefore)/idleWindow.Seconds())
		dials.Samples = append(dials.Samples, float64(made-madeBefore)/idleWindow.Seconds())
		connections.Samples = append(connections.Samples, float64(open))
	}
	if ctx.Err() == nil {
		m.traits = append(m.traits, requests, dials, connections)
	}
}
