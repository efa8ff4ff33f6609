package attached

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/client"

	containers "github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/container"
)

const lookScript = "exec 2>/dev/null; cat /proc/net/tcp /proc/net/tcp6; ls -ld /proc/[0-9]*/exe /proc/[0-9]*/fd/*"

var (
	// socketRow has the local and the remote address, the state, the user and the inode of a socket that is connected (01) or listens.
	socketRow = regexp.MustCompile(`(?m)^ *\d+: (\w+):(\w+) (\w+):(\w+) (01|0A) \S+ \S+ \S+ +(\d+) +\d+ (\d+)`)
	// linkRow has the access mode, the process, the kind and the target of a link in /proc.
	linkRow = regexp.MustCompile(`(?m)^l(..).* /proc/(\d+)/(exe|fd)\S* -> (.*)$`)
)

// processes is what /proc shows of a container. The broker is the process that listens on a node's port.
// It is the zero value for a container without a shell, which has no start script either.
type processes struct {
	// listens says that all ports of the nodes are open, and owner is the ID of the user who has opened them.
	listens bool
	owner   string
	// user is the one who has looked.
	user string
	// brokers has the IDs of the broker's processes, and program their executable. running has the executables of all processes.
	brokers, running []string
	program          string
	// data has the files that the broker has opened for reading and writing. Logs are only written.
	data []string
	// hasPeers says that the container has opened a connection to a program outside of it.
	hasPeers bool
}

// shell runs a script in a container, and returns what it has printed. The empty user is the container's own.
func (c *container) shell(ctx context.Context, id, user, script string) string {
	var output strings.Builder
	// A container may lack the shell, or end during the script.
	_, _ = containers.Exec(ctx, c.engine, id, client.ExecCreateOptions{User: user, Cmd: []string{"sh", "-c", script}}, &output)
	return output.String()
}

// look reads the processes of the container as a user who can see the broker.
func (c *container) look(ctx context.Context) processes {
	p := c.lookAs(ctx, c.id, "")
	if p.listens && len(p.brokers) == 0 { // In a container, not even root sees the files of another user's process.
		p = c.lookAs(ctx, c.id, p.owner)
	}
	return p
}

func (c *container) lookAs(ctx context.Context, id, user string) processes {
	p := c.readProcesses(c.shell(ctx, id, user, lookScript))
	p.user = user
	return p
}

func (c *container) readProcesses(output string) (p processes) {
	holders, programs, files := map[string][]string{}, map[string]string{}, map[string][]string{}
	for _, link := range linkRow.FindAllStringSubmatch(output, -1) {
		mode, pid, kind, target := link[1], link[2], link[3], link[4]
		holders[target] = append(holders[target], pid)
		if kind == "exe" {
			programs[pid], p.running = target, append(p.running, target)
		} else if mode == "rw" && !strings.HasSuffix(target, " (deleted)") {
			files[pid] = append(files[pid], target)
		}
	}
	// The table has the sockets of all containers that share a network. Those without a holder are not this one's.
	listeners, owners := map[string][]string{}, map[string]string{}
	sockets := socketRow.FindAllStringSubmatch(output, -1)
	for _, row := range sockets {
		if port, state, user, inode := row[2], row[5], row[6], row[7]; state == "0A" {
			listeners[port], owners[port] = append(listeners[port], holders["socket:["+inode+"]"]...), user
		}
	}
	p.hasPeers = slices.ContainsFunc(sockets, func(row []string) bool {
		host, port, remoteHost, remotePort, inode := row[1], row[2], row[3], row[4], row[7]
		isOutgoing := len(holders["socket:["+inode+"]"]) > 0 && len(listeners[port]) == 0
		isInside := remoteHost == host && len(listeners[remotePort]) > 0
		return isOutgoing && !isInside && !c.publishes(remotePort)
	})
	for _, number := range c.ports {
		port := fmt.Sprintf("%04X", number)
		if p.owner, p.listens = owners[port]; !p.listens {
			break
		}
		for _, pid := range listeners[port] {
			if !slices.Contains(p.brokers, pid) {
				p.brokers, p.program, p.data = append(p.brokers, pid), programs[pid], append(p.data, files[pid]...)
			}
		}
	}
	return p
}

// publishes reports whether a hexadecimal port is mapped to the container. A program there may follow an advertised address.
func (c *container) publishes(port string) bool {
	number, _ := strconv.ParseInt(port, 16, 32) // The kernel has written it.
	follow, _ := c.locate(join("localhost", int(number)))
	return follow != nil && !c.latest.Load().HostConfig.NetworkMode.IsHost()
}

// terminate sends SIGTERM to a broker that is not process 1, and waits until it has exited. The engine signals only
// process 1, and a shell there may ignore that, or exit and so have the broker killed. It reports whether it has sent the signal.
func (c *container) terminate(ctx context.Context, p processes) bool {
	const script = "kill %[1]s && echo sent && for pid in %[1]s; do while [ -e /proc/$pid/exe ]; do sleep 0.1; done; done"
	return len(p.brokers) > 0 && strings.HasPrefix(c.shell(ctx, c.id, p.user, fmt.Sprintf(script, strings.Join(p.brokers, " "))), "sent")
}
