package results

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func tracebackIn(function string) string {
	return "panic: boom\n\ngoroutine 7 [running labels:{\"a\": \"1\", \"brokerfault.test\": \"TestA/\\\"b\\\"\"}]:\n" +
		"sync.(*Once).Do(...)\n\t/go/src/sync/once.go:1\n" + function + "(0x1)\n\t/src/sink.go:12 +0x25\n\ngoroutine 8 [select]:\nexample.com/client.idle()\n\t/src/idle.go:3\n"
}

func TestCrashIsBlamedByTheStackOfItsGoroutine(t *testing.T) {
	for function, want := range map[string]Cell{
		"example.com/client/internal.(*sink).drain":                             {Verdict: evidence.NotRecovered, AtFault: evidence.Client},
		"example.com/clienttests.TestA.func1":                                   {Verdict: evidence.NotRecovered, AtFault: evidence.Unknown},
		"github.com/brokerfault/brokerfault/testenv/internal/network/link.pump": {Verdict: evidence.Environment},
	} {
		cr, cell := crash{traceback: parseTraceback(strings.Split(tracebackIn(function), "\n"))}, Cell{Client: "example.com/client"}
		cr.judge(&cell, "")
		assert.Equal(t, want, Cell{Verdict: cell.Verdict, AtFault: cell.AtFault}, function)
		assert.Equal(t, `TestA/"b"`, cr.test)
		assert.Contains(t, cell.Reason, "panic: boom at sink.go:12")
	}
}

func TestLabelIsFoundInTheFormatOfEachGoRelease(t *testing.T) {
	for header, want := range map[string]string{
		`goroutine 7 [running labels:{"brokerfault.test": "TestA/b_1"}]:`:     "TestA/b_1",
		`goroutine 7 [running] {brokerfault.test: TestA/b_1.2}:`:              "TestA/b_1.2",
		`goroutine 7 [running] {a: 1, brokerfault.test: TestA, z: "x y"}:`:    "TestA",
		`goroutine 7 [running] {brokerfault.test: "TestA/leader-killed#01"}:`: "TestA/leader-killed#01",
		`goroutine 7 [running] {other.brokerfault.test: TestB}:`:              "",
	} {
		assert.Equal(t, want, parseTraceback([]string{"panic: boom", "", header}).test, header)
	}
}

func FuzzTraceback(f *testing.F) {
	f.Add(tracebackIn("example.com/client.run"))
	f.Fuzz(func(t *testing.T, text string) {
		cr, cell := crash{traceback: parseTraceback(strings.Split(text, "\n"))}, Cell{}
		cr.judge(&cell, "")
		assert.True(t, strings.HasPrefix(text, strings.Join(cr.lines, "\n")))
		assert.False(t, cell.Holds())
	})
}

func TestBusyLoopIsNoCrashOfTheHarnessThatReportsIt(t *testing.T) {
	for message, ofHarness := range map[string]bool{"panic: busy loop in kgo.drain": false, "panic: index out of range": true} {
		tb := parseTraceback([]string{
			message, "", "goroutine 7 [running]:", "github.com/brokerfault/brokerfault/testenv/internal/engine/explore.crashOnBusyLoop()", "\t/src/busyloop.go:40 +0x1",
		})
		assert.Equal(t, ofHarness, tb.inHarness(), message)
	}
}
