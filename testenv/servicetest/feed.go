package servicetest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
)

// input hands messages of one key to the service. It returns nil if all are accepted.
type input func(ctx context.Context, key int, messages [][]byte) error

// postTo returns the input of a service with an HTTP endpoint.
func postTo(url string, client *http.Client, hidden *secrets) input {
	return func(ctx context.Context, _ int, messages [][]byte) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(messages[0]))
		if err != nil {
			return err
		}
		if request.Header.Set("Content-Type", "text/plain"); json.Valid(messages[0]) {
			request.Header.Set("Content-Type", "application/json")
		}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(io.LimitReader(response.Body, 4<<10))
		if response.StatusCode/100 != 2 {
			return fmt.Errorf("POST %s: %s: %.120q", url, response.Status, hidden.hide(string(bytes.TrimSpace(body))))
		}
		return nil
	}
}

func newHTTPClient() *http.Client {
	return &http.Client{
		Transport: &http.Transport{MaxIdleConnsPerHost: keys}, Timeout: 15 * time.Second,
		// A redirect accepts nothing, and might lead away from this machine.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Rates are messages a second, and sizes messages, for each key.
const (
	fullRate = 10.0
	// minRate is below what a service handles that takes a second for each message.
	minRate            = 0.15
	minBurst, maxBurst = 2, 50
	feedInterval       = 200 * time.Millisecond
)

// feed sends numbered messages. Each key has one caller, which waits for each outcome, so its messages have an order.
type feed struct {
	input input
	// batch is how many messages the input takes in one call.
	batch   int
	message func(id history.ID, key int) []byte
	history *history.History

	mu sync.Mutex
	// due is how many messages each caller is to send now.
	due       [keys]float64
	rate      float64
	burstSize int
	held      bool
	lastError error
	wake      [keys]chan struct{}
}

// start runs the callers until ctx ends.
func (f *feed) start(ctx context.Context, running *sync.WaitGroup) {
	f.rate, f.burstSize = minRate, minBurst
	for key := range keys {
		f.due[key], f.wake[key] = 1, make(chan struct{}, 1)
	}
	for key := range keys {
		running.Go(func() {
			for ticks := time.Tick(feedInterval); ctx.Err() == nil; {
				for ctx.Err() == nil && f.send(ctx, key) {
				}
				select {
				case <-ctx.Done():
				case <-f.wake[key]:
				case <-ticks:
					f.tick(key)
				}
			}
		})
	}
}

func (f *feed) tick(key int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.held {
		f.due[key] += f.rate * feedInterval.Seconds()
	}
}

// send makes one call if messages are due, and reports whether they were accepted.
func (f *feed) send(ctx context.Context, key int) bool {
	var ids []history.ID
	var messages [][]byte
	f.mu.Lock()
	for ; f.due[key] >= 1 && len(ids) < f.batch; f.due[key]-- {
		id := f.history.Send(key, 1).First
		ids, messages = append(ids, id), append(messages, f.message(id, key))
	}
	f.mu.Unlock()
	if len(ids) == 0 {
		return false
	}
	err := f.input(ctx, key, messages)
	for _, id := range ids {
		outcome := history.Event{Kind: history.Acknowledged, Span: history.One(id)}
		if err != nil {
			outcome.Kind, outcome.Text = history.Failed, err.Error()
		}
		f.history.Append(outcome)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if ctx.Err() == nil {
		if f.lastError = err; err != nil && !f.held {
			f.due[key] = 1 // The next tick tries a new message, whatever the rate.
		}
	}
	return err == nil
}

// rejection returns the error of the latest call, or nil.
func (f *feed) rejection() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.lastError
}

func (f *feed) setRate(rate float64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rate = rate
}

// fitTo adapts rate and bursts to what the service handles, so that it can catch up after an outage.
func (f *feed) fitTo(throughput float64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rate, f.burstSize = min(max(throughput/2, minRate), fullRate), min(max(int(3*throughput), minBurst), maxBurst)
}

// hold stops the callers until the next burst.
func (f *feed) hold() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.held, f.due = true, [keys]float64{}
}

// burst gives the service a backlog of a few seconds at most.
func (f *feed) burst() { f.sendNow(0) }

// sendNow has each caller send n messages without a pause. Zero is a burst.
func (f *feed) sendNow(n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.held = false; n == 0 {
		n = f.burstSize
	}
	for key := range keys {
		f.due[key] = float64(n)
		select {
		case f.wake[key] <- struct{}{}:
		default:
		}
	}
}
