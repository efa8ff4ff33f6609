package program

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
)

// runScript runs a shell script as a program, until the test ends.
func runScript(t *testing.T, dir, script string) *Runner {
	t.Helper()
	set := new(Set)
	events := Events{Note: func(string, ...any) {}, Fail: func(e *ExitError) { t.Error(e) }}
	r, err := set.Add(t.Context(), Deployment{Command: supervisor.Command{Args: []string{"/bin/sh", "-c", script}, Dir: dir}}, events)
	require.NoError(t, err)
	t.Cleanup(set.Close)
	go func() { _ = r.Run(t.Context()) }()
	require.NoError(t, r.AwaitStart(t.Context()))
	return r
}

func await(t *testing.T, holds func() bool) {
	t.Helper()
	require.Eventually(t, holds, time.Minute, 10*time.Millisecond)
}

func TestEachWriteThatHasSucceededCountsAndNoOther(t *testing.T) {
	requireExactOutput(t, `n=0; while :; do n=$((n+1)); echo $n; echo $n >>written; sleep 0.01; done`)
}

func TestNodeWaitsForItsOutputToo(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("this machine has no node")
	}
	requireExactOutput(t, `node -e 'let n = 0; setInterval(() => { console.log(++n); fs.appendFileSync("written", n + "\n") }, 10)'`)
}

func TestNodeKeepsTheProgramsOwnOptions(t *testing.T) {
	dir := filepath.Join(t.TempDir(), `a "b"`)
	require.NoError(t, os.Mkdir(dir, 0o700))
	variables, err := withBlockingNode([]string{"NODE_OPTIONS=--title=first", "NODE_OPTIONS=--title=billing"}, dir)
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), "node", "-p", "process.title")
	if cmd.Err != nil {
		t.Skip("this machine has no node")
	}
	cmd.Env = withInherited(variables)
	printed, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	assert.Equal(t, "billing\n", string(printed))
}

// requireExactOutput holds and kills a script that prints numbers, and then appends each to the file "written".
func requireExactOutput(t *testing.T, script string) {
	t.Helper()
	dir := t.TempDir()
	r := runScript(t, dir, script)
	take, err := r.Stdout.Follow()
	require.NoError(t, err)
	var read []string
	isInStep := func() bool {
		read = append(read, take()...)
		written, _ := os.ReadFile(filepath.Join(dir, "written"))
		return len(read) > 0 && slices.Equal(read, strings.Fields(string(written)))
	}
	await(t, isInStep)
	r.Stdout.Close()
	for range 3 {
		await(t, func() bool { return r.Stdout.Held() == 1 && isInStep() })
		before := len(read)
		r.Stdout.Open()
		await(t, func() bool { return isInStep() && len(read) > before })
		r.Stdout.Close()
	}
	await(t, func() bool { return r.Stdout.Held() == 1 && isInStep() })
	held := len(read)
	time.Sleep(100 * time.Millisecond)
	r.Kill()
	r.Stdout.Open()
	assert.True(t, isInStep())
	assert.Len(t, read, held)
	assert.Equal(t, strconv.Itoa(held), read[held-1])
}

func TestLineThatAKillHasCutOffIsOnlyLogged(t *testing.T) {
	r := runScript(t, t.TempDir(), `printf '11\r\n1'; echo ready >&2; exec sleep 600`)
	await(t, func() bool { return strings.Contains(r.Log.String(), "ready") })
	r.Kill()
	take, err := r.Stdout.Follow()
	require.NoError(t, err)
	assert.Equal(t, []string{"11"}, take())
	assert.Equal(t, "11\r\nready\n1\n", r.Log.String())
}

func TestPauseIsProvenAndHealed(t *testing.T) {
	r := runScript(t, t.TempDir(), `while :; do echo tick; sleep 0.01; done`)
	ctx := t.Context()
	require.Error(t, r.instance.Process().requireFrozen(ctx))
	pause := r.Pause()
	require.NoError(t, pause.Apply(ctx))
	await(t, func() bool { return pause.Proof(ctx) == nil })
	require.ErrorContains(t, r.Pause().Apply(ctx), "paused already")
	r.Stdout.read()
	size := r.Log.Size()
	time.Sleep(100 * time.Millisecond)
	assert.Equal(t, size, r.Log.Size())
	require.NoError(t, pause.Heal(ctx))
	await(t, func() bool { return r.Log.Size() > size })
}
