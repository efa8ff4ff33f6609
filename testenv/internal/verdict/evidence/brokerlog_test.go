package evidence

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func logged(n int, level, text string) string {
	return strings.Repeat("2026-01-02 03:04:05,678 "+level+" [t] "+text+"\n", n)
}

func counted(all []Complaint) (text string) {
	for _, c := range all {
		text += fmt.Sprintf("%dx %s;", c.Count, c.Text)
	}
	return text
}

func TestNewExceptionsBeganWithTheFault(t *testing.T) {
	const reset = "A - closing\njava.io.IOException: reset by 1"
	const resetAgain = "A - x\njava.io.IOException: reset by 2"
	for name, tt := range map[string]struct{ before, after, want string }{
		"an old one in another record": {logged(1, "WARN", reset), logged(3, "ERROR", resetAgain), ""},
		"one exception in two records": {"", logged(1, "WARN", reset) + logged(1, "ERROR", resetAgain), "2x IOException: reset by 1;"},
		"the innermost cause": {
			"", logged(1, "ERROR", "A - x\na.OuterException: b\n\tat a.B.c(B.java:1)\nCaused by: a.InnerError: c"), "1x InnerError: c;",
		},
		"only the outer one has a message": {
			"", logged(1, "ERROR", "A - x\na.OuterException: b\nCaused by: a.InnerError: null"),
			"1x OuterException: b, caused by InnerError;",
		},
		"none has a message": {
			"", logged(1, "ERROR", "A - load the cursor\na.OuterException: a.InnerError\nCaused by: a.InnerError"),
			"1x InnerError (load the cursor);",
		},
		"its message is on the next line": {
			"", logged(1, "ERROR", "A - x\na.BException: \n--- b ---\n\tat a.B.c(B.java:1)"), "1x BException: --- b ---;",
		},
		"a long chain": {
			"", logged(1, "ERROR", "A - x"+strings.Repeat("\nCaused by: a.BException: b", 9)+"\nCaused by: a.CException: c"),
			"1x CException: c;",
		},
		"at the end of a long line": {
			"", logged(1, "WARN", "A - "+strings.Repeat("x", 999)+": a.BException: b"), "1x BException: b;",
		},
		"inside the line": {
			"", logged(1, "WARN", "A - failed: a.OuterException: a.B$BusyException: \x1b busy"), `1x B$BusyException: \x1b busy;`,
		},
		"a directory of the harness": {"", logged(1, "ERROR", "A - x\na.BException: /brokerfault-a"), "1x BException: /brokerfault-a;"},
		"a logger's name":            {"", logged(1, "ERROR", "a.b.OnError - x"), ""},
		"an error without one":       {"", logged(1, "ERROR", "A - bad"), ""},
		"a routine information":      {"", logged(1, "INFO", reset), ""},
	} {
		got, err := NewExceptions(strings.NewReader(tt.before+tt.after), int64(len(tt.before)))
		require.NoError(t, err, name)
		assert.Equal(t, tt.want, counted(got), name)
	}
}

func TestRecordsOfTheHarnessAndOfAnyClosedConnectionAreNeverQuoted(t *testing.T) {
	for _, record := range []string{
		"A - orders\nio.netty.channel.StacklessClosedChannelException: null",
		"A - orders\njava.io.IOException: Connection reset by peer",
		"A - orders\nio.grpc.StatusRuntimeException: CANCELLED: client cancelled",
		"A - fetchData={orders-0=x}\njava.io.IOException: Connection to 3 was disconnected before the response was read",
		"A - orders\na.BException: no [CID_DefaultHeartBeatSyncerTopic]",
		"A - Expected partition orders-0 with topic id x to exist, but it was missing. Creating...",
		"A - x\na.BException: Namespace bundle for topic (persistent://pulsar/standalone/host:1/healthcheck) not served",
		"A - [orders][brokerfault-reader-ABC] x\na.BException: c",
		"A - [orders][brokerfault-reader-ABC] Successfully deleted subscription",
		"A - Error when handling request: clientId=brokerfault, topic=orders\na.BException: c",
		"PersistentTopics - [null] Failed to get internal stats for topic orders\na.BException: c",
	} {
		exceptions, err := NewExceptions(strings.NewReader(logged(1, "ERROR", record)), 0)
		require.NoError(t, err)
		named, err := NewErrorsAbout(strings.NewReader(logged(1, "ERROR", record)), 0, []string{"orders"})
		require.NoError(t, err)
		assert.Empty(t, append(exceptions, named...), record)
	}
}

func TestErrorIsAboutATestOnlyIfItHasAWholeName(t *testing.T) {
	for _, tt := range []struct{ level, record, want string }{
		{"ERROR", "A - x\na.BException: for partition orders-0", "1x BException: for partition orders-0;"},
		{"WARN", "A - [public/default/orders-partition-12] x\na.BException: c", "1x BException: c;"},
		{"WARN", "A - topic=%RETRY%billing, x\na.BException: c", "1x BException: c;"},
		{"ERROR", "A - no reorders, and no orders.", "1x no reorders, and no orders.;"},
		{"INFO", "A - [orders][billing] Successfully deleted subscription", "1x [orders][billing] Successfully deleted subscription;"},
		{"INFO", "A - [mails][audit] Successfully deleted subscription", ""},
		{"INFO", "A - orders\na.BException: c", ""},
		{"WARN", "A - orders is slow", ""},
		{"ERROR", "A - orders-x7ab2cde-0\na.BException: c", ""},
		{"ERROR", "A - orders-27ab2cde\na.BException: c", ""},
		{"ERROR", "A - old-orders, orders.v2 and orders_2\na.BException: c", ""},
	} {
		got, err := NewErrorsAbout(strings.NewReader(logged(1, tt.level, tt.record)), 0, []string{"", "orders", "billing"})
		require.NoError(t, err)
		assert.Equal(t, tt.want, counted(got), tt.record)
	}
}
