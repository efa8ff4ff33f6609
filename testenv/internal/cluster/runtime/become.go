package runtime

import (
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
)

// Fits returns an error unless a node can restart as next: other nodes and clients know its name
// and its ports, so these must not change.
func Fits(now, next broker.Node) error {
	if next.Name != now.Name {
		return fmt.Errorf("%s cannot become %s", now.Name, next.Name)
	}
	if a, b := portNames(now), portNames(next); !slices.Equal(a, b) {
		return fmt.Errorf("%s has the ports %v, and would have %v", now.Name, a, b)
	}
	return nil
}

func portNames(n broker.Node) []string {
	names := make([]string, len(n.Ports))
	for i, p := range n.Ports {
		names[i] = p.Name
		if p.Client {
			names[i] += " (client)"
		}
	}
	slices.Sort(names)
	return names
}
