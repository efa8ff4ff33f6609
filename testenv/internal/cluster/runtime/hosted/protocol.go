// Package hosted runs the clusters of test binaries in another process, faultgate, so that a cluster can outlive the
// binary that started it. A [Host] owns the nodes and the ports that they advertise. A test binary borrows them as a
// [Cluster], and keeps everything else: links, probes and faults.
//
// Each request has a connection of its own, and ends early if the client closes its half of that connection. The request
// that borrows a cluster lasts until then, so the cluster of a binary that is killed is returned too.
package hosted

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
)

// Variable is the environment variable with the host's socket. Its number changes with the meaning of the requests,
// because faultgate also runs tests that are built with other versions of testenv.
const Variable = "FAULTGATE_HOST_1"

type operation string

// The operations of a cluster.
const (
	opBorrow operation = "borrow"
	opPlace  operation = "place"
	opEnter  operation = "enter"
	opLeave  operation = "leave"
)

// The operations of a node, named after the methods of [runtime.Node].
const (
	opStart       operation = "start"
	opStop        operation = "stop"
	opKill        operation = "kill"
	opPause       operation = "pause"
	opResume      operation = "resume"
	opDumpThreads operation = "dump-threads"
	opKeep        operation = "keep"
	opRewrite     operation = "rewrite"
	opFetch       operation = "fetch"
	opBecome      operation = "become"
	opWipe        operation = "wipe"
	opDisk        operation = "disk"
	opClose       operation = "close"
)

type request struct {
	Op operation
	// Wanted is for opBorrow, and Loan for all other operations.
	Wanted *wanted
	Loan   int
	// IdleOnly makes opBorrow fail unless there is a running cluster.
	IdleOnly bool
	// Node is the node as it is to be from now on. For opFetch, it has the distribution to fetch.
	Node *nodeSpec
	// Reusable is for opLeave.
	Reusable bool
}

// wanted is equal for interchangeable clusters.
type wanted struct {
	Key    string
	Choice auto.Choice
	// Env is the part of the environment that runtimes read.
	Env []string
	// Nodes are rendered for a placeholder site.
	Nodes []nodeSpec
}

// nodeSpec is a [broker.Node] with its launch rendered.
type nodeSpec struct {
	Name string
	// Distribution keeps the name under which released test binaries send it.
	Distribution dist.Distribution `json:"Bill"`
	Ports        []broker.Port
	Data         string
	Launch       broker.Launch
}

func render(n broker.Node, at broker.Site) nodeSpec {
	return nodeSpec{Name: n.Name, Distribution: n.Distribution, Ports: n.Ports, Data: n.Data, Launch: n.Launch(at)}
}

// reply is the result of a request. After opBorrow's, the host sends one for each event, and a last one at the return.
type reply struct {
	Error      string
	NotRunning bool
	Loan       int
	// Advertised has the number of each client port, by node/port.
	Advertised map[string]int
	// Nodes are all nodes of a cluster that has been placed, or the one that the request or event is about.
	Nodes []nodeState
	// Progress is a message of the runtime, and Died the reason why the node exited.
	Progress, Died string
}

func failure(err error) reply {
	if err == nil {
		return reply{}
	}
	return reply{Error: err.Error(), NotRunning: errors.Is(err, runtime.ErrNotRunning)}
}

// remoteError is an error of the host.
type remoteError struct {
	text       string
	notRunning bool
}

func (e *remoteError) Error() string        { return e.text }
func (e *remoteError) Is(target error) bool { return e.notRunning && target == runtime.ErrNotRunning }

func (r reply) err() error {
	if r.Error == "" {
		return nil
	}
	return &remoteError{r.Error, r.NotRunning}
}

// nodeState has what a client must know about a node without asking.
type nodeState struct {
	Name, LogFile, Where string
	PID                  int
	// Addresses are by port. A stopped container has none.
	Addresses map[string]string
	Site      site
}

// site is a [broker.Site] as data, without the advertised addresses.
type site struct {
	Home, Bind string
	Ports      map[string]int
	// Peers are by node/port.
	Peers map[string]string
}

// runtimeEnv returns the variables that choose and configure Java, Maven and the container engine. A TestMain may set them.
func runtimeEnv() []string {
	prefixes := []string{"JAVA_", "JDK_", "MAVEN_", "DOCKER_", "TESTCONTAINERS_"}
	return slices.Sorted(slices.Values(slices.DeleteFunc(os.Environ(), func(entry string) bool {
		return !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(entry, prefix) })
	})))
}
