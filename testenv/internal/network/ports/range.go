// Package ports reserves ports of the loopback address for servers that come and go.
package ports

import "math/rand/v2"

// The nodes' ports lie below the ephemeral range, from which links, outgoing connections and Docker take theirs.
// Docker counts through that range and binds each port by its number, which succeeds while a node is down.
const (
	firstPort, lastPort = 10000, 30000
	// portTries is how many ports are tried to find a free one.
	portTries = 100
)

func randomPort() int { return firstPort + rand.IntN(lastPort-firstPort) }
