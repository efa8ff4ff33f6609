package evidence

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestComplaintsOfEachBrokersLog(t *testing.T) {
	for name, test := range map[string]struct {
		log  string
		want []Complaint
	}{
		"kafka with log4j": {
			"2026-01-02 03:04:05,678 INFO  [main] A - fine\n2026-01-02 03:04:05,678 ERROR [main] A - bad\n",
			[]Complaint{{Text: "2026-01-02 03:04:05,678 ERROR [main] A - bad", Count: 1}},
		},
		"kafka with slf4j": {
			"2026-01-02T03:04:05.678Z [main] ERROR kafka.A - bad\n",
			[]Complaint{{Text: "2026-01-02T03:04:05.678Z [main] ERROR kafka.A - bad", Count: 1}},
		},
		"the same but for numbers": {
			"2026-01-02 03:04:05,678 ERROR [t-1] A - offset 17 of 0xdeadbeef1\n2026-01-02 03:04:06,000 ERROR [t-2] A - offset 4 of 0xdeadbeef2\n",
			[]Complaint{{Text: "2026-01-02 03:04:05,678 ERROR [t-1] A - offset 17 of 0xdeadbeef1", Count: 2}},
		},
		"a warning with an exception": {
			"2026-01-02 03:04:05,678 WARN  [t] A - closing\njava.io.IOException: reset\n\tat x.Y.z(Y.java:1)\nCaused by: a.BException: c\n",
			[]Complaint{{Text: "2026-01-02 03:04:05,678 WARN  [t] A - closing\njava.io.IOException: reset\nCaused by: a.BException: c", Count: 1}},
		},
		"a warning without one":  {"2026-01-02 03:04:05,678 WARN  [t] A - slow\n", nil},
		"the word in a message":  {"2026-01-02 03:04:05,678 INFO  [t] A - ERROR is a word\n", nil},
		"the same, other causes": {"2026-01-02 03:04:05,678 ERROR [t] A - x\na.BException: c\n2026-01-02 03:04:05,678 ERROR [t] A - x\na.DException: c\n", []Complaint{{Text: "2026-01-02 03:04:05,678 ERROR [t] A - x\na.BException: c", Count: 1}, {Text: "2026-01-02 03:04:05,678 ERROR [t] A - x\na.DException: c", Count: 1}}},
		"out of memory": {
			"2026-01-02 03:04:05,678 INFO  [t] A - x\nTerminating due to java.lang.OutOfMemoryError: Java heap space\n",
			[]Complaint{{Text: "Terminating due to java.lang.OutOfMemoryError: Java heap space", Count: 1}},
		},
		"no log":          {"", nil},
		"no last newline": {"2026-01-02 03:04:05,678 ERROR [main] A - bad", []Complaint{{Text: "2026-01-02 03:04:05,678 ERROR [main] A - bad", Count: 1}}},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := ErrorSummary(strings.NewReader(test.log), 0)
			require.NoError(t, err)
			require.Equal(t, test.want, got)
		})
	}
}

func TestComplaintsFromBeforeTheFaultAreOnlyCounted(t *testing.T) {
	before := "2026-01-02 03:04:05,678 ERROR [t] A - one\n2026-01-02 03:04:05,678 ERROR [t] A - two\n"
	after := "2026-01-02 03:04:06,678 ERROR [t] A - two\n2026-01-02 03:04:06,678 ERROR [t] A - three\n"
	got, err := ErrorSummary(strings.NewReader(before+after), int64(len(before)))
	require.NoError(t, err)
	require.Equal(t, []Complaint{
		{Text: "2026-01-02 03:04:06,678 ERROR [t] A - two", Count: 1, Before: 1},
		{Text: "2026-01-02 03:04:06,678 ERROR [t] A - three", Count: 1},
	}, got)
}

func TestHugeLinesAreClipped(t *testing.T) {
	got, err := ErrorSummary(strings.NewReader("2026-01-02 03:04:05,678 ERROR [t] A - "+strings.Repeat("x", 1<<20)), 0)
	require.NoError(t, err)
	require.Len(t, got, 1)
	require.Less(t, len(got[0].Text), 2*lineLimit)
}

func TestNewExceptionIsTheMostFrequentOneThatBeganWithTheFault(t *testing.T) {
	const at = "2026-01-02 03:04:05,678 "
	logged := func(n int, level, text string) string { return strings.Repeat(at+level+" [t] A - "+text+"\n", n) }
	reset := "closing\njava.io.IOException: reset by 1"
	for name, tt := range map[string]struct {
		before, after string
		want          Complaint
	}{
		"the more frequent": {
			"", logged(1, "WARN", reset) + logged(2, "ERROR", "x\na.BException: c"), Complaint{Text: "BException: c", Count: 2},
		},
		"an old one in another record": {logged(1, "WARN", reset), logged(3, "ERROR", "x\njava.io.IOException: reset by 2"), Complaint{}},
		"one exception in two records": {
			"", logged(1, "WARN", reset) + logged(1, "ERROR", "x\njava.io.IOException: reset by 2"),
			Complaint{Text: "IOException: reset by 1", Count: 2},
		},
		"the innermost cause": {
			"", logged(1, "ERROR", "x\na.OuterException: b\n\tat a.B.c(B.java:1)\nCaused by: a.InnerError"),
			Complaint{Text: "InnerError", Count: 1},
		},
		"inside the line": {
			"", logged(1, "WARN", "failed: a.OuterException: a.B$BusyException: \x1b busy"),
			Complaint{Text: `B$BusyException: \x1b busy`, Count: 1},
		},
		"a closed connection hides no other": {
			"", logged(3, "WARN", "x\nio.netty.channel.StacklessClosedChannelException: null") +
				logged(2, "WARN", "x\njava.io.IOException: Connection reset by peer") +
				logged(2, "ERROR", "x\nio.grpc.StatusRuntimeException: CANCELLED: client cancelled") +
				logged(1, "ERROR", "x\na.BException: c"),
			Complaint{Text: "BException: c", Count: 1},
		},
		"a logger's name":       {"", at + "ERROR [t] a.b.OnError - x\n", Complaint{}},
		"an error without one":  {"", logged(1, "ERROR", "bad"), Complaint{}},
		"a proxy's own lookup":  {"", logged(1, "ERROR", "x\na.BException: no [CID_DefaultHeartBeatSyncerTopic]"), Complaint{}},
		"a routine information": {"", logged(1, "INFO", reset), Complaint{}},
	} {
		got, err := NewException(strings.NewReader(tt.before+tt.after), int64(len(tt.before)))
		require.NoError(t, err, name)
		require.Equal(t, tt.want, got, name)
	}
}
