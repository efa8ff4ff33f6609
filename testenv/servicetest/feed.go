package servicetest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
)

// input hands messages of one caller to the service. It returns nil if all are accepted.
type input func(ctx context.Context, caller int, messages []message) error

func postTo(url string, client *http.Client, hidden *program.Secrets) input {
	return func(ctx context.Context, _ int, messages []message) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(messages[0].value))
		if err != nil {
			return withoutURL(err)
		}
		request.Header.Set("Content-Type", "text/plain")
		if json.Valid(messages[0].value) {
			request.Header.Set("Content-Type", "application/json")
		}
		for _, h := range messages[0].headers {
			request.Header.Set(h[0], h[1])
		}
		response, err := client.Do(request)
		if err != nil {
			return fmt.Errorf("POST ${INPUT}: %w", withoutURL(err))
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(io.LimitReader(response.Body, 4<<10))
		if response.StatusCode/100 != 2 {
			return fmt.Errorf("POST ${INPUT}: %s: %.120q", response.Status, hidden.Hide(string(bytes.TrimSpace(body))))
		}
		return nil
	}
}

// withoutURL returns the cause of an error of net/http, whose own text quotes the URL.
func withoutURL(err error) error { return cmp.Or(errors.Unwrap(err), err) }

func newHTTPClient() *http.Client {
	return &http.Client{
		Transport: &http.Transport{MaxIdleConnsPerHost: keys}, Timeout: 15 * time.Second,
		// Redirects are not followed: a redirect does not accept the message, and might lead to another machine.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Rates are in messages per second, and sizes in messages, for each caller.
const (
	fullRate = 10.0
	// minRate is low enough for a service that takes a second per message.
	minRate            = 0.15
	minBurst, maxBurst = 2, 50
	feedInterval       = 200 * time.Millisecond
)

// feed sends numbered messages. Each key of each input has one caller. A caller waits for the outcome of a send before
// it makes the next, so the messages of a key have a defined order.
type feed struct {
	input   input
	callers int
	// batch is how many messages the input takes in one call.
	batch   int
	message func(id history.ID, caller int) message
	history *history.History

	mu sync.Mutex
	// due is how many messages each caller is to send now.
	due []float64
	// repeats has the messages that each caller is to send once more.
	repeats [][]history.ID
	// calls counts the calls in flight.
	calls     int
	rate      float64
	burstSize int
	held      bool
	lastError error
	wake      []chan struct{}
}

func (f *feed) start(ctx context.Context, running *sync.WaitGroup) {
	f.rate = minRate
	f.burstSize = minBurst
	f.due = make([]float64, f.callers)
	f.repeats = make([][]history.ID, f.callers)
	f.wake = make([]chan struct{}, f.callers)
	for caller := range f.callers {
		f.due[caller] = 1
		f.wake[caller] = make(chan struct{}, 1)
	}
	for caller := range f.callers {
		running.Go(func() {
			for ticks := time.Tick(feedInterval); ctx.Err() == nil; {
				for ctx.Err() == nil && (f.sendRepeat(ctx, caller) || f.send(ctx, caller)) {
				}
				select {
				case <-ctx.Done():
				case <-f.wake[caller]:
				case <-ticks:
					f.tick(caller)
				}
			}
		})
	}
}

func (f *feed) tick(caller int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.held {
		f.due[caller] += f.rate * feedInterval.Seconds()
	}
}

// send makes one call if messages are due, and reports whether they were accepted.
func (f *feed) send(ctx context.Context, caller int) bool {
	var ids []history.ID
	var messages []message
	f.mu.Lock()
	for ; f.due[caller] >= 1 && len(ids) < f.batch; f.due[caller]-- {
		id := f.history.Send(caller, 1).First
		ids = append(ids, id)
		messages = append(messages, f.message(id, caller))
	}
	if len(ids) == 0 {
		f.mu.Unlock()
		return false
	}
	f.calls++
	f.mu.Unlock()
	err := f.input(ctx, caller, messages)
	for _, id := range ids {
		outcome := history.Event{Kind: history.Acknowledged, Span: history.One(id)}
		if err != nil {
			outcome.Kind = history.Failed
			outcome.Text = err.Error()
		}
		f.history.Append(outcome)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls--
	if ctx.Err() == nil {
		f.lastError = err
		if err != nil && !f.held {
			f.due[caller] = 1 // The next tick tries a new message, whatever the rate.
		}
	}
	return err == nil
}

func (f *feed) callerOf(id history.ID) int {
	return f.history.Query(func(s *history.State) int { return s.Record(id).Caller })
}

// repeat queues messages to be resent before any new one. The history does not record the resend.
func (f *feed) repeat(ids []history.ID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range ids {
		caller := f.callerOf(id)
		f.repeats[caller] = append(f.repeats[caller], id)
	}
}

// sendRepeat sends the next repeated message if there is one, and reports whether it was accepted.
func (f *feed) sendRepeat(ctx context.Context, caller int) bool {
	f.mu.Lock()
	ids := f.repeats[caller]
	f.mu.Unlock()
	if len(ids) == 0 || f.input(ctx, caller, []message{f.message(ids[0], caller)}) != nil {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.repeats[caller] = f.repeats[caller][1:]
	return true
}

func (f *feed) isRepeating() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.repeats, func(ids []history.ID) bool { return len(ids) > 0 })
}

// drained succeeds when no message is due or in flight.
func (f *feed) drained(context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.calls > 0 || slices.Max(f.due) >= 1 {
		return errors.New("messages are being sent")
	}
	return nil
}

func (f *feed) rejection() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.lastError
}

func (f *feed) setRate(rate float64) (former float64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	former = f.rate
	f.rate = rate
	return former
}

// fitTo adapts rate and bursts to what the service handles, so that it can catch up after an outage.
func (f *feed) fitTo(throughput float64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rate = min(max(throughput/2, minRate), fullRate)
	f.burstSize = min(max(int(3*throughput), minBurst), maxBurst)
}

// hold stops the callers until the next burst.
func (f *feed) hold() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.held = true
	clear(f.due)
}

// burst gives the service a backlog of a few seconds at most.
func (f *feed) burst() { f.sendNow(0) }

// sendNow makes each caller send n messages without a pause. Zero means one burst.
func (f *feed) sendNow(n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.held = false
	if n == 0 {
		n = f.burstSize
	}
	for caller := range f.callers {
		f.due[caller] = float64(n)
		select {
		case f.wake[caller] <- struct{}{}:
		default:
		}
	}
}
