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

	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// retryPause follows a message that the input has not accepted.
const retryPause = 200 * time.Millisecond

// journal is the [store.Log] of an input that cannot be read back. It has the messages that the input has accepted.
type journal struct {
	send func(ctx context.Context, key int, number string) error
	// sending gives the messages of each key a defined order.
	sending [keys]sync.Mutex

	mu       sync.Mutex
	accepted [keys][]string
	// err is the error of the latest message.
	err error
}

// newJournal returns the journal of an input, or nil for a topic whose values have their IDs.
func (r *run) newJournal(e store.Encoding, open func(group string) store.Log) *journal {
	switch _, err := e.Form.Decode(e.Form.Encode("0")); {
	case r.in.shape == viaHTTP:
		client := newHTTPClient()
		r.env.CloseAtEnd("the HTTP client", client.CloseIdleConnections)
		url := r.first().values["in"]
		return &journal{send: func(ctx context.Context, _ int, number string) error {
			return post(ctx, client, url, message{e.Form.Encode(number), e.Headers(number)}, r.secrets)
		}}
	case r.in.shape == viaStdio:
		stdin := r.first().stdin
		return &journal{send: func(_ context.Context, _ int, number string) error { return stdin.WriteLine(e.Form.Encode(number)) }}
	case err != nil:
		topic := open("")
		return &journal{send: func(ctx context.Context, key int, number string) error {
			return topic.Append(ctx, key, []string{number})
		}}
	}
	return nil
}

// Append sends one message after another, up to the first one that is not accepted.
func (j *journal) Append(ctx context.Context, key int, numbers []string) error {
	j.sending[key].Lock()
	defer j.sending[key].Unlock()
	for _, number := range numbers {
		err := j.send(ctx, key, number)
		j.mu.Lock()
		j.err = err
		if err == nil {
			j.accepted[key] = append(j.accepted[key], number)
		}
		j.mu.Unlock()
		if err != nil {
			poll.Sleep(ctx, retryPause)
			return err
		}
	}
	return nil
}

func (j *journal) latestError() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.err
}

func (j *journal) ScanFrom(_ context.Context, key int, from int64, _ string, read func(store.Record)) (int64, error) {
	j.mu.Lock()
	accepted := slices.Clip(j.accepted[key])
	j.mu.Unlock()
	for i, number := range accepted[from:] {
		read(store.Record{Offset: from + int64(i), Value: number})
	}
	return int64(len(accepted)), nil
}

func (j *journal) Scan(ctx context.Context, key int, last string, read func(store.Record)) error {
	_, err := j.ScanFrom(ctx, key, 0, last, read)
	return err
}

func (j *journal) Follow(ctx context.Context, key int, at *store.Cursor, read func(store.Record)) (err error) {
	at.Next, err = j.ScanFrom(ctx, key, at.Next, "", read)
	return err
}

// A journal keeps every message, and has no group.

func (*journal) String() string                                  { return "the input" }
func (*journal) Start(context.Context, int) (int64, error)       { return 0, nil }
func (*journal) Committed(context.Context, int) ([]int64, error) { return nil, nil }
func (*journal) Members(context.Context) ([]string, error)       { return nil, nil }
func (*journal) Withholds(context.Context, int) (string, error)  { return "", nil }
func (*journal) Promises() store.Promises                        { return store.Promises{} }
func (*journal) HidesDelivered() bool                            { return false }
func (*journal) Retention(context.Context) map[string]string     { return nil }

// post returns nil if a URL accepts a message.
func post(ctx context.Context, client *http.Client, url string, m message, hidden *program.Secrets) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(m.value))
	if err != nil {
		return withoutURL(err)
	}
	request.Header.Set("Content-Type", "text/plain")
	if json.Valid(m.value) {
		request.Header.Set("Content-Type", "application/json")
	}
	for _, h := range m.headers {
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

// withoutURL returns the cause of an error of net/http, whose own text quotes the URL.
func withoutURL(err error) error { return cmp.Or(errors.Unwrap(err), err) }

func newHTTPClient() *http.Client {
	return &http.Client{
		Transport: &http.Transport{MaxIdleConnsPerHost: keys}, Timeout: 15 * time.Second,
		// Redirects are not followed: a redirect does not accept the message, and might lead to another machine.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
