package retries

import (
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

const (
	outage    = 3 * time.Second
	timeSlice = 3 * time.Millisecond
	ms        = time.Millisecond
)

// machine simulates a scheduler on the virtual clock. The callers run for one time slice in each period, and each timer is late.
type machine struct{ period, lateness time.Duration }

var machines = []machine{
	{period: timeSlice},
	{period: 45 * ms, lateness: 4 * ms},  // A scheduler prefers the thread of a timer.
	{period: 90 * ms, lateness: 80 * ms}, // A quota stops the whole process.
}

func (m machine) run(d time.Duration) {
	time.Sleep(d)
	if passed := time.Duration(time.Now().UnixNano()) % m.period; passed >= timeSlice {
		time.Sleep(m.period - passed)
	}
}

// service has callers that make a number of attempts in a row, and then pause.
type service struct {
	callers, inARow int
	pause           func(random *rand.Rand, errors int) time.Duration
	// isCall says that an attempt is a call of a function, and no dial.
	isCall bool
}

func (s service) retryOn(m machine) history.Retries {
	afterFunc = func(d time.Duration, f func()) *time.Timer { return time.AfterFunc(d+m.lateness, f) }
	defer func() { afterFunc = time.AfterFunc }()
	cost, batch := 400*time.Microsecond, 0
	if s.isCall {
		cost = 20 * time.Microsecond
		batch = 500
	}
	meter := Begin(0, batch)
	end := time.Now().Add(outage)
	var callers sync.WaitGroup
	for caller := range s.callers {
		random := rand.New(rand.NewPCG(uint64(caller), 0))
		callers.Go(func() {
			for errors := 0; time.Now().Before(end); errors++ {
				for range max(1, s.inARow) {
					m.run(cost + meter.Attempt())
				}
				m.run(s.pause(random, errors))
			}
		})
	}
	callers.Wait()
	meter.End()
	o := meter.Read()
	r := history.Retries{Took: o.Latest.Sub(o.Began) - o.Held, Stalled: o.Stalled, Clients: o.Callers}
	if s.isCall {
		r.DependencyCalls = o.Retries
		r.DoubtfulCalls = o.Doubtful
	} else {
		r.DependencyDials = o.Retries
	}
	return r
}

func TestLoadNeitherHidesALoopNorFailsABackoff(t *testing.T) {
	constant := func(d time.Duration) func(*rand.Rand, int) time.Duration {
		return func(*rand.Rand, int) time.Duration { return d }
	}
	jitter := func(random *rand.Rand, _ int) time.Duration { return time.Duration(random.Int64N(int64(200 * ms))) }
	exponential := func(random *rand.Rand, errors int) time.Duration {
		return time.Duration(random.Int64N(int64(min(time.Second, 5*ms<<min(errors, 10)))))
	}
	// A verdict is S for a storm, ? for none, and . for a pass. There is one for each of the machines.
	const loops, backsOff = `S[S?][S?]`, `\.\.[.?]`
	for name, tt := range map[string]struct {
		service
		verdicts string
	}{
		"a loop":                          {service{callers: 1, pause: constant(0)}, loops},
		"eight loops":                     {service{callers: 8, pause: constant(0)}, loops},
		"a loop of calls":                 {service{callers: 1, pause: constant(0), isCall: true}, loops},
		"a pause of 10 ms":                {service{callers: 1, pause: constant(10 * ms)}, backsOff},
		"a pause of 100 ms":               {service{callers: 1, pause: constant(100 * ms)}, backsOff},
		"three dials, and 100 ms":         {service{callers: 1, inARow: 3, pause: constant(100 * ms)}, backsOff},
		"a pause of a second":             {service{callers: 1, pause: constant(time.Second)}, backsOff},
		"full jitter":                     {service{callers: 1, pause: jitter}, backsOff},
		"exponential jitter":              {service{callers: 1, pause: exponential}, backsOff},
		"25 callers, and 30 ms":           {service{callers: 25, pause: constant(30 * ms)}, backsOff},
		"25 callers with jitter":          {service{callers: 25, pause: jitter}, backsOff},
		"200 callers, exponential jitter": {service{callers: 200, pause: exponential}, backsOff},
		"a batch of calls, and 250 ms":    {service{callers: 1, inARow: 400, pause: constant(250 * ms), isCall: true}, backsOff},
	} {
		verdicts := ""
		for _, m := range machines {
			synctest.Test(t, func(t *testing.T) {
				switch r := tt.retryOn(m); {
				case check.IsStorm(r):
					verdicts += "S"
				case check.MayHideStorm(r):
					verdicts += "?"
				default:
					verdicts += "."
				}
			})
		}
		assert.Regexp(t, tt.verdicts, verdicts, name)
	}
}

func TestStallOfTheProcessIsNoRest(t *testing.T) {
	for lateness, rests := range map[time.Duration]int{0: 1, 300 * ms: 0} {
		synctest.Test(t, func(t *testing.T) {
			afterFunc = func(d time.Duration, f func()) *time.Timer { return time.AfterFunc(d+lateness, f) }
			defer func() { afterFunc = time.AfterFunc }()
			meter := Begin(0, 0)
			for range firstCount + 1 {
				time.Sleep(meter.Attempt())
			}
			time.Sleep(300 * ms)
			meter.End()
			assert.Equal(t, rests, meter.Read().Rests, lateness)
		})
	}
}
