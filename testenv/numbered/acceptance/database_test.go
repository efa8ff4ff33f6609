package acceptance

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/memnet"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/transport"
)

// lineServer is a database in memory, which responds to each line with "ok". A line that has a value after "=" writes that
// value, and one that ends with "COMMIT" or "!" stores what its connection has written.
type lineServer struct {
	address string
	store   func(value []byte)
	// isOpaque makes each request look different, and begin with no letter, as with TLS.
	isOpaque bool
	requests atomic.Int64

	listener transport.Listener
}

func startLineServer(c compactedCase, store func(value []byte)) *lineServer {
	listener, err := memnet.New().Listen(nil, 0)
	if err != nil {
		c.t.Fatal(err)
	}
	s := &lineServer{address: listener.Addr().String(), store: store, listener: listener}
	c.t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go s.serve(conn)
		}
	}()
	return s
}

func (s *lineServer) serve(conn net.Conn) {
	defer conn.Close()
	var written []string
	for lines := bufio.NewScanner(conn); lines.Scan(); _, _ = io.WriteString(conn, "ok\n") {
		line := lines.Text()
		if _, value, writes := strings.Cut(line, "="); writes {
			written = append(written, strings.Trim(value, " !"))
		}
		if strings.HasSuffix(line, "COMMIT") || strings.HasSuffix(line, "!") {
			for _, value := range written {
				s.store([]byte(value))
			}
			written = nil
		}
	}
}

// linePool has the connections of a service to a [lineServer]. It replaces a connection after an error.
type linePool struct {
	server  *lineServer
	address string

	mu   sync.Mutex
	idle []net.Conn
}

// run sends the lines on one connection. It returns the index of the line that has failed, or -1 for the handshake.
func (p *linePool) run(ctx context.Context, lines ...string) (failed int, err error) {
	conn, err := p.take(ctx)
	if err != nil {
		return -1, err
	}
	if failed, err := p.send(conn, lines...); err != nil {
		return failed, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, conn)
	return 0, nil
}

func (p *linePool) take(ctx context.Context) (net.Conn, error) {
	p.mu.Lock()
	if len(p.idle) > 0 {
		defer p.mu.Unlock()
		conn := p.idle[0]
		p.idle = p.idle[1:]
		return conn, nil
	}
	p.mu.Unlock()
	return p.dial(ctx)
}

func (p *linePool) dial(ctx context.Context) (net.Conn, error) {
	conn, err := casetest.Dial(ctx, "tcp", p.address)
	if err != nil {
		return nil, err
	}
	_, err = p.send(conn, "HELLO", "AUTHENTICATE billing", "PROVE 123")
	return conn, err
}

func (p *linePool) send(conn net.Conn, lines ...string) (failed int, err error) {
	for i, line := range lines {
		if p.server.isOpaque {
			line = fmt.Sprintf("%08d %s", p.server.requests.Add(1), line)
		}
		_ = conn.SetDeadline(time.Now().Add(5 * time.Second))
		_, _ = io.WriteString(conn, line+"\n")
		if _, err := io.ReadFull(conn, make([]byte, len("ok\n"))); err != nil {
			conn.Close()
			return i, err
		}
	}
	return 0, nil
}

func (p *linePool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conn := range p.idle {
		conn.Close()
	}
}
