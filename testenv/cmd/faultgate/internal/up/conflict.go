package up

import (
	"slices"
	"strings"
)

// conflict returns why a fault cannot be injected while another is active, or "".
func (s Spec) conflict(active, next Request) string {
	switch {
	case active.Node != next.Node && active.Node != "" && next.Node != "":
		return ""
	case endEachOther(active, next):
		return "healing either would end both"
	case s.hides(active, next):
		return "it would hide this fault"
	}
	return ""
}

// endEachOther reports whether healing or undoing one of two faults of a node would also end the other.
func endEachOther(a, b Request) bool {
	if a.Fault != b.Fault {
		return a.row().changesProcesses() && b.row().changesProcesses()
	}
	return a.row().takesNode() || a.text(0) == b.text(0) && a.Only == b.Only
}

// outage describes which faults can still be verified while another fault is active.
type outage struct {
	// network lists the network faults that can be verified.
	network []string
	// requests and responses say whether frames in that direction still pass the proxies.
	requests, responses bool
}

// outages maps each fault that leaves new connections without a response to the faults that can still be verified
// meanwhile. See "Combine faults" in faults.md.
var outages = map[string]outage{
	"refuse":           {network: []string{"unreachable", "cut"}, requests: true, responses: true},
	"cut-to-broker":    {network: []string{"unreachable", "cut"}},
	"cut-to-clients":   {network: []string{"unreachable", "cut", "cut-to-broker"}, requests: true},
	"cut":              {network: []string{"unreachable"}},
	"accept-and-close": {network: []string{"unreachable", "cut"}},
	"unreachable":      {},
	"power-off":        {},
	"pause":            {network: []string{"unreachable", "cut", "cut-to-broker", "throttle"}, requests: true},
	"kill":             {network: []string{"unreachable", "cut", "throttle"}},
	"stop":             {network: []string{"unreachable", "cut", "throttle"}},
}

// hides reports whether an active fault would prevent verifying that the next fault on the same node took effect.
func (s Spec) hides(active, next Request) bool {
	if s.breaksHandshakes(active) {
		return slices.Contains([]string{"latency", "refuse", "reset", "close", "silence"}, next.Fault)
	}
	during, isOutage := outages[active.Fault]
	isOnlyNode := len(s.nodes()) == 1 && !s.IsAttached()
	isBehindBrokers := active.Node == "bookie" || active.Node == "zookeeper"
	switch row := next.row(); {
	case !isOutage, isBehindBrokers && next.Node == "":
		return false
	case row.scope == ofNetwork:
		return !slices.Contains(during.network, next.Fault)
	case active.Node != "" && !isOnlyNode, row.scope == ofProcess, next.Arm:
		return false
	case strings.HasSuffix(next.Fault, "-response"):
		return !during.responses
	case row.awaitsClient:
		return !during.requests
	}
	return active.row().scope == ofProcess // The other faults call the broker directly, bypassing the links.
}

// breaksHandshakes reports whether a fault blocks the handshake with which network faults are verified.
func (s Spec) breaksHandshakes(r Request) bool {
	action, _, _ := strings.Cut(r.Fault, "-")
	handshake := []string{"Metadata", "CONNECT", "CONNECTED"}
	if s.Auth != "" || s.IsAttached() {
		handshake[0] = "ApiVersions"
	}
	stopsAll := r.Only == 0 && slices.Contains([]string{"drop", "lose", "hold", "truncate"}, action)
	return stopsAll && slices.Contains(handshake, r.text(0))
}
