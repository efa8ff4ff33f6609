// Package runtime defines where the nodes of a broker run: in containers or as processes of this
// machine. Both run the same jars with the same files.
package runtime

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Runtime is a place where brokers run.
type Runtime interface {
	// Name is "process" or "container".
	Name() string
	// Relays reports whether a relay in front of the node accepts connections to Address, even
	// while the node itself does not.
	Relays() bool
	// Place allocates ports, directories and, in containers, a network for the nodes of one broker. It also downloads
	// jars and builds images, but starts no node.
	Place(ctx context.Context, p Placement) ([]Node, error)
	// Prepare downloads and builds what nodes of this distribution are started from, as Place does. It
	// reports slow steps to progress.
	Prepare(ctx context.Context, distribution dist.Distribution, progress func(format string, args ...any)) (Prepared, error)
}

// Prepared is what nodes are started from.
type Prepared struct {
	// Name is the path of a directory of jars, or the name of an image.
	Name string
	// Bytes is its size.
	Bytes int64
	// Version is the broker's version, which may have been read from an image.
	Version string
}

// Placement describes the broker to allocate.
type Placement struct {
	Nodes []broker.Node
	// Advertised returns the host:port of the link in front of a client port.
	Advertised func(node, port string) string
	// LogDir is an existing directory; the output of each node goes to NAME.log there.
	LogDir string
	// Died is called, at most once per start, when a node exits unexpectedly. The runtime calls it on a separate
	// goroutine.
	Died func(node string, err error)
	// Progress receives messages about slow steps.
	Progress func(format string, args ...any)
}

// Node is a node that Place has allocated. Only Name, Address, LogFile, Launch, Where and PID are safe for concurrent
// use.
type Node interface {
	Name() string
	// Start starts the node and returns once its process runs, not when it is ready.
	Start(ctx context.Context) error
	// Stop sends TERM and waits until the node has exited; if ctx ends first, it kills the node.
	Stop(ctx context.Context) error
	// Kill sends KILL and waits until the node has exited.
	Kill(ctx context.Context) error
	// Pause freezes the node until Resume.
	Pause(ctx context.Context) error
	Resume(ctx context.Context) error
	// DumpThreads makes the JVM write a thread dump to its log (QUIT). It may be called while Stop waits.
	DumpThreads(ctx context.Context) error
	// Keep caches data from this start to speed up later starts of the same jars. Call it once the node is ready.
	Keep(ctx context.Context) error
	// Address returns the host:port at which this machine reaches a port of the
	// node now. A restart may change it.
	Address(port string) (string, error)
	// LogFile returns the path of the file on this machine that holds the node's output.
	LogFile() string
	// Launch returns what a start of the node runs: rendered files, programs and JVM flags.
	Launch() broker.Launch
	// Rewrite rewrites the files of Launch while the node runs, for files that the broker reloads, such as certificates.
	Rewrite(ctx context.Context) error
	// Where describes what the node runs on: the image, or the java of this machine.
	Where() string
	// PID returns the process that all other processes of the node descend from, or 0 if the node
	// has not been started or this machine does not see its processes.
	PID() int
	// Fetch downloads and builds what Become needs for a distribution. The node may be running.
	Fetch(ctx context.Context, distribution dist.Distribution, progress func(format string, args ...any)) error
	// Become changes a stopped node's version or configuration for its next start. The node keeps its data, name and
	// ports.
	Become(ctx context.Context, next broker.Node, progress func(format string, args ...any)) error
	// Wipe deletes the data of a stopped node. Its next start is like its first.
	Wipe(ctx context.Context) error
	// Disk returns the file system dedicated to the node's data (DataLimit), or an error that says why there is none.
	Disk() (Disk, error)
	// Close kills the node and removes everything that Place created for it. It is idempotent.
	Close(ctx context.Context) error
}

// ErrNotRunning is returned by operations that need a running node.
var ErrNotRunning = errors.New("it is not running")

// ErrOutOfMemory is wrapped by the exit of a node that the kernel has killed for lack of memory.
var ErrOutOfMemory = errors.New("out of memory, killed by the kernel")

// Disk is a file system dedicated to a node's data. It exists from the node's first start to its Close, whether or not
// the node runs.
type Disk interface {
	// Fill uses up all free space.
	Fill(ctx context.Context) error
	// Full returns an error unless the disk is full, which it checks with a write.
	Full(ctx context.Context) error
	// Clear frees the space that Fill used up. It is idempotent.
	Clear(ctx context.Context) error
}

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
	names := seq.Map(n.Ports, func(p broker.Port) string { return p.Name + seq.When(p.Client, " (client)") })
	slices.Sort(names)
	return names
}
