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

// Port is a port of the loopback address, held from before its server starts until Close, over any
// number of restarts.
type Port struct {
	Number   int
	releases []func()
}

// Hold holds a free port, and the ports at the given distances from it.
func Hold(also ...int) (*Port, error) { return choose(hold, also...) }

// choose tries random ports until reserve succeeds for one of them and for its neighbors.
func choose(reserve func(p *Port, number int) error, also ...int) (_ *Port, err error) {
	for range portTries {
		p := &Port{Number: firstPort + rand.IntN(lastPort-firstPort)}
		err = reserve(p, p.Number)
		for _, distance := range also {
			if err == nil {
				err = reserve(p, p.Number+distance)
			}
		}
		if err == nil {
			return p, nil
		}
		p.Close()
	}
	return nil, err
}

// Close gives up the ports.
func (p *Port) Close() {
	for _, release := range p.releases {
		release()
	}
	p.releases = nil
}

// probed has the ports that this process has assigned to nodes.
var probed sync.Map

// probe reserves a port that is free now, but only within this process. Another program may take it before the
// node starts; the node then exits with "address already in use".
func probe(p *Port, number int) error {
	if _, taken := probed.LoadOrStore(number, true); taken {
		return fmt.Errorf("find a free port: port %d belongs to another node", number)
	}
	p.releases = append(p.releases, func() { probed.Delete(number) })
	l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: number})
	if err != nil {
		return fmt.Errorf("find a free port: %w", err)
	}
	_ = l.Close()
	return nil
}
