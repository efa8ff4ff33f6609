package process

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/system/platform"
)

// freezeLimit is ample: a thread stops when it is next scheduled.
const freezeLimit = 5 * time.Second

// awaitFrozen waits until every thread of a process is stopped. The signal goes through the
// supervisor, which may be slow on a busy machine, and the process would still answer a request
// that arrives before the signal.
func awaitFrozen(ctx context.Context, pid int) error {
	ctx, cancel := context.WithTimeout(ctx, freezeLimit)
	defer cancel()
	for !frozen(pid) || !platform.Linux && !stopped(ctx, pid) {
		if !poll.Sleep(ctx, time.Millisecond) {
			return fmt.Errorf("wait until process %d is stopped: %w", pid, context.Cause(ctx))
		}
	}
	return nil
}

// frozen is also true without /proc, and for a process that has exited.
func frozen(pid int) bool { return strings.Trim(platform.ThreadStates(pid), "T") == "" }

// stopped asks ps, for systems without /proc. A process that has exited counts as stopped.
func stopped(ctx context.Context, pid int) bool {
	state, err := exec.CommandContext(ctx, "ps", "-o", "state=", "-p", strconv.Itoa(pid)).Output()
	return err != nil || bytes.ContainsAny(state, "TZ")
}
