package testenv

import (
	"context"
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
)

// startingNode logs a text whenever it starts.
type startingNode struct {
	idleNode
	text string
}

func (n startingNode) Start(context.Context) error { return n.say(n.text) }

func TestFailurePrefersWhatARestartedNodeHasNewlyLogged(t *testing.T) {
	record := func(level, text string) string {
		return "2026-01-02T03:04:05.678Z " + level + " [main] A - " + text + "\n"
	}
	usual := record("WARN", "no resource file")
	truncation := record("WARN", "offset 19672 >= 0, truncate dirty files")
	refused := record("ERROR", "load orders\na.RemotingConnectException: connect to 127.0.0.1:1 failed")
	for name, tt := range map[string]struct {
		atShutdown, atRestart, ofOther string
		want                           []string
	}{
		"a new warning":              {"", usual + truncation, refused, []string{"a offset 19672 >= 0, truncate dirty files"}},
		"only that of any start":     {"", usual, refused, nil},
		"only that of its shutdown":  {record("WARN", "interrupted"), record("WARN", "interrupted"), "", nil},
		"a peer was down":            {"", record("WARN", "Connection to node 2 could not be established."), "", nil},
		"an error follows a warning": {"", record("WARN", "slow") + record("ERROR", "bad"), "", []string{"a bad", "a slow"}},
		"another node names the topic": {
			"", truncation, record("ERROR", "orders is gone"), []string{"a offset 19672 >= 0, truncate dirty files", "b orders is gone"},
		},
		"it names the topic itself": {"", record("ERROR", "orders is gone"), "", []string{"a orders is gone"}},
	} {
		a := startingNode{idleNode{&fakeNode{log: filepath.Join(t.TempDir(), "a.log")}, "a"}, tt.atRestart}
		b := startingNode{idleNode{&fakeNode{log: filepath.Join(t.TempDir(), "b.log")}, "b"}, tt.ofOther}
		d := timedScenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			cluster := adopt(e.holder, "kafka", lease.Plan{Version: "3.5.1"}, a, b)
			e.record.NoteTopic("orders", "billing")
			require.NoError(tb, a.say(usual))
			e.Inject(harmless.Lasting())
			require.NoError(tb, errors.Join(a.say(tt.atShutdown), cluster.nodes.StartUp(e.Context())))
			e.Check("it works", times)
		})
		var quoted []string
		text := strings.ReplaceAll(d.Text(), "\n"+strings.Repeat(" ", len("  responsible: ")), " ")
		for _, line := range regexp.MustCompile(`broker log: +(\w) has logged [^:]*: (.*)`).FindAllStringSubmatch(text, -1) {
			quoted = append(quoted, line[1]+" "+line[2])
		}
		assert.Equal(t, tt.want, quoted, "%s: %s", name, d.Text())
	}
}
