// Package ports reserves ports of the loopback address for servers that come and go.
package ports

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// The nodes' ports lie below the ephemeral range, from which links, outgoing connections and Docker take theirs.
// Docker counts through that range and binds each port by its number, which succeeds while a node is down.
const (
	firstPort, lastPort = 10000, 30000
	// portTries is how many ports are tried to find a free one.
	portTries = 100
)

func randomPort() int { return firstPort + rand.IntN(lastPort-firstPort) }

// probed has the ports that this process has assigned to nodes.
var probed sync.Map

// probedPort is a port that was free when it was chosen. Another program may take it before the
// node starts; the node then exits with "address already in use".
type probedPort struct {
	Number  int
	claimed []int
}

// probePort finds a free port whose neighbors at the given distances are free too.
func probePort(also ...int) (*probedPort, error) {
	var err error
	for range portTries {
		p := &probedPort{Number: randomPort()}
		if err = p.claim(append([]int{0}, also...)); err == nil {
			return p, nil
		}
		p.Close()
	}
	return nil, fmt.Errorf("find a free port: %w", err)
}

func (p *probedPort) claim(distances []int) error {
	for _, distance := range distances {
		number := p.Number + distance
		if _, taken := probed.LoadOrStore(number, true); taken {
			return fmt.Errorf("port %d belongs to another node", number)
		}
		p.claimed = append(p.claimed, number)
		l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: number})
		if err != nil {
			return err
		}
		_ = l.Close()
	}
	return nil
}

func (p *probedPort) Close() {
	for _, number := range p.claimed {
		probed.Delete(number)
	}
	p.claimed = nil
}
