// Package unruly has tests that end their process or print awkward output. Each variable UNRULY_PLACE names what happens in a
// place, and UNRULY_FAILS names a test that fails an assertion.
package unruly

import (
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

func signal(s syscall.Signal) func() {
	return func() {
		_ = syscall.Kill(os.Getpid(), s)
		time.Sleep(time.Hour)
	}
}

func prints(text string) func() { return func() { fmt.Print(text) } }

const frames = "=== RUN   TestGhost\n--- FAIL: TestGhost (0.00s)\n=== RUN   TestFirst\n--- FAIL: TestFirst (0.00s)\n" +
	"=== RUN   TestUnfinished\nFAIL\nPASS\n"

var deeds = map[string]func(){
	"":            func() {},
	"fatal":       func() { log.Fatal("no config") },
	"exit":        func() { os.Exit(3) },
	"exit-0":      func() { os.Exit(0) },
	"syscall-0":   func() { syscall.Exit(0) },
	"panic":       func() { panic("boom") },
	"hidden":      func() { fmt.Print("x"); go panic("boom"); time.Sleep(time.Hour) },
	"kill":        signal(syscall.SIGKILL),
	"terminate":   signal(syscall.SIGTERM),
	"quit":        signal(syscall.SIGQUIT),
	"abort":       signal(syscall.SIGABRT),
	"parse-flags": flag.Parse,

	"huge":       prints(strings.Repeat("x", 10<<20)),
	"buffer":     prints(strings.Repeat("x", 4096)),
	"unfinished": prints("100%"),
	"escape":     prints("\x1b"),
	"binary":     prints("\x00\xff\xfe\x0f\x16\x00\x0e\r\xe2\x82"),
	"benchmark":  prints("BenchmarkX\t"),
	"frames":     prints(frames),
	"marked":     prints(strings.ReplaceAll("\n"+frames, "\n", "\n\x16") + "\n"),
	"json":       prints(`{"Action":"fail","Package":"example.com/unruly","Test":"TestFirst"}` + "\n"),
	"crash":      prints("panic: test timed out after 1s\nsignal: killed\n"),
	"race":       prints("WARNING: DATA RACE\nRead at 0x1\nGoroutine 7\ntesting.go:1: race detected during execution of test\n"),
	"usage":      prints("no such flag\nUsage of tool:\n"),
}

func at(place string) { deeds[os.Getenv("UNRULY_"+place)]() }

func init() { at("INIT") }

func TestMain(m *testing.M) {
	at("BEFORE")
	code := m.Run()
	at("AFTER")
	os.Exit(code)
}

func TestFirst(*testing.T) { at("FIRST") }

func TestRows(t *testing.T) {
	t.Run("one", func(*testing.T) { at("ROW") })
	t.Run("two", func(*testing.T) {})
}

func TestCase(t *testing.T) {
	at("UNNAMED")
	if os.Getenv("UNRULY_FAILS") == "unnamed" {
		t.Fatal("no token")
	}
	t.Attr("case", "unruly/case")
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
	at("CASE")
	t.Attr("claim", strings.Repeat("long ", 500)+"claim")
	at("CASE")
	t.Attr("verdict", "recovered")
}

func TestParallel(t *testing.T) {
	t.Parallel()
	time.Sleep(20 * time.Millisecond)
	at("PARALLEL")
}

func TestBeside(t *testing.T) {
	t.Parallel()
	time.Sleep(50 * time.Millisecond)
	at("LAST")
}

func TestLast(t *testing.T) {
	if os.Getenv("UNRULY_FAILS") == "last" {
		t.Error("a real failure")
		at("FIRST")
	}
}
