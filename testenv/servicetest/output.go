package servicetest

import (
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// reader returns all IDs that an input or output has now. A file or a database may have fewer than before.
// The result is valid until the next call.
type reader func(ctx context.Context) (*sightings, error)

// collector gathers output that is pushed to the test.
type collector struct {
	prefix idPrefix
	mu     sync.Mutex
	seen   sightings
}

func (c *collector) read(context.Context) (*sightings, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.seen
	now.list = slices.Clone(now.list)
	now.copies = maps.Clone(now.copies)
	return &now, nil
}

type writerFunc func(p []byte) (int, error)

func (w writerFunc) Write(p []byte) (int, error) { return w(p) }

func (c *collector) lines(stream int) io.Writer {
	s := &scanner{prefix: c.prefix, into: &c.seen, stream: stream}
	return writerFunc(func(p []byte) (int, error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		return s.Write(p)
	})
}

func readFiles(prefix idPrefix, patterns []string) reader {
	return func(context.Context) (*sightings, error) {
		var names []string
		for _, pattern := range patterns {
			matches, _ := filepath.Glob(pattern) // the pattern is valid
			names = append(names, matches...)
		}
		slices.Sort(names)
		seen := &sightings{}
		for i, name := range slices.Compact(names) {
			if err := scanFile(name, &scanner{prefix: prefix, into: seen, stream: i}); err != nil {
				return nil, err
			}
		}
		return seen, nil
	}
}

func scanFile(name string, s *scanner) error {
	// A named pipe would block, and a device might never end.
	info, err := os.Stat(name)
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", name)
	}
	if err != nil {
		return err
	}
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	defer s.endRecord()
	_, err = io.Copy(s, io.LimitReader(f, info.Size()))
	return err
}

// commandLimit is how long the output command and the verify command may run.
const commandLimit = 30 * time.Second

// readCommand runs a shell command that prints the output. pipes is a private directory.
func readCommand(prefix idPrefix, c supervisor.Command, pipes string, hidden *program.Secrets) reader {
	return func(ctx context.Context) (*sightings, error) {
		s := &scanner{prefix: prefix, into: &sightings{}}
		stderr := &program.Log{Secrets: hidden}
		p, err := program.Launch(c, pipes, stderr, s)
		if err != nil {
			return nil, err
		}
		if err := p.Await(ctx, commandLimit); err != nil {
			return nil, fmt.Errorf("the output command: %w", err)
		}
		// Status 1 without a message is not an error, because that is how grep reports that it found nothing.
		if p.Err() != nil && (p.Status() != "exit status 1" || stderr.String() != "") {
			return nil, fmt.Errorf("the output command ended with %s: %s", p.Status(), stderr.LastLines())
		}
		s.endRecord()
		return s.into, nil
	}
}

// callback is the HTTP server to which a service sends its output.
type callback struct {
	collector
	url      string
	server   *http.Server
	requests atomic.Int64
	// failure replaces the handler while a fault is active.
	failure atomic.Pointer[http.HandlerFunc]
}

func listenForCallbacks(ctx context.Context, prefix idPrefix) (*callback, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the output: %w", err)
	}
	c := &callback{prefix: prefix, url: "http://" + l.Addr().String()}
	c.server = &http.Server{Handler: c, ReadHeaderTimeout: time.Minute}
	go func() { _ = c.server.Serve(l) }()
	return c, nil
}

// ServeHTTP treats URL and body as one record, which counts if it arrives whole.
func (c *callback) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.requests.Add(1)
	if fail := c.failure.Load(); fail != nil {
		(*fail)(w, r)
		return
	}
	s := &scanner{prefix: c.prefix, into: &sightings{}}
	s.scan([]byte(r.URL.RequestURI() + " "))
	var body io.Reader = r.Body
	var err error
	if r.Header.Get("Content-Encoding") == "gzip" {
		body, err = gzip.NewReader(r.Body)
	}
	if err == nil {
		_, err = io.Copy(writerFunc(func(p []byte) (int, error) { s.scan(p); return len(p), nil }), body)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.endRecord()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, one := range s.into.list {
		c.seen.add(one)
	}
	if s.into.anonymous > 0 {
		c.seen.anonymous++
		c.seen.example = s.into.example
	}
}

// reject returns a fault that responds with 503, either immediately or when the fault is healed.
func (c *callback) reject(name string, immediately bool) testenv.Fault {
	var hit atomic.Bool
	healed := make(chan struct{})
	fail := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		hit.Store(true)
		if !immediately {
			<-healed
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	return testenv.Fault{
		Name:  name,
		Apply: func(context.Context) error { c.failure.Store(&fail); return nil },
		Bites: poll.That("the service has sent no request", hit.Load),
		Heal: func(context.Context) error {
			c.failure.Store(nil)
			close(healed)
			return nil
		},
	}
}
