package broker

import (
	"context"
	"net"
)

// View is a running cluster as one test sees it. Readiness probes are written against it.
type View interface {
	// Address returns the host:port of the test's link in front of a port. If the port has no link,
	// or a network fault blocks it, Address is Direct.
	Address(node, port string) (string, error)
	// Direct returns the host:port of the port itself.
	Direct(node, port string) (string, error)
	// Advertised returns the host:port that the node was told to advertise for a client port.
	Advertised(node, port string) string
	// Down reports whether the node is stopped, paused or not yet started.
	Down(node string) bool
	// Handshake calls shake with a new connection to Address.
	Handshake(ctx context.Context, node, port string, shake func(net.Conn) error) error
}

// Running returns the IDs, from 1 to count, of the nodes that are not down.
func Running(v View, count int, nodeName func(id int) string) []int {
	var ids []int
	for id := 1; id <= count; id++ {
		if !v.Down(nodeName(id)) {
			ids = append(ids, id)
		}
	}
	return ids
}
