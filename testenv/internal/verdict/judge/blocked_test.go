package judge

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// stackOf returns the stack of a waiting goroutine. The functions of package lib are the library's, and handle is the test's.
func stackOf(functions string) (stack []runtime.Frame) {
	for name := range strings.FieldsSeq("runtime.gopark " + functions) {
		f := runtime.Frame{Function: strings.Replace(name, "lib.", "example.com/lib.", 1), File: "/lib/conn.go", Line: 7}
		if name == "handle" {
			f.File = "/shop/orders_test.go"
		}
		stack = append(stack, f)
	}
	return stack
}

func TestOnlyWaitsThatAnIdleLibraryLacksAreNamed(t *testing.T) {
	const send, receive = "in a send on a channel at conn.go:7 ", "in a receive from a channel at conn.go:7 "
	for functions, want := range map[string]string{
		"runtime.chansend runtime.chansend1 lib.ack lib.run":   send + "(lib.ack), under lib.run",
		"runtime.chansend1 lib.ack lib.a lib.b lib.run":        send + "(lib.ack), under lib.a < ... < lib.run",
		"internal/sync.(*Mutex).Lock sync.(*Mutex).Lock lib.a": "in the locking of a mutex at conn.go:7 (lib.a)",
		"sync.(*RWMutex).RLock lib.Poll handle lib.run":        "in the read lock of a mutex at conn.go:7 (lib.Poll)",
		"sync.(*WaitGroup).Wait lib.(*conn).Close":             "in sync.(*WaitGroup).Wait at conn.go:7 (lib.(*conn).Close)",
		"runtime.chanrecv1 lib.drain lib.release":              receive + "(lib.drain), under lib.release",
		"runtime.selectgo lib.run":                             "",
		"runtime.chanrecv1 lib.waitForClose":                   "",
		"runtime.chansend1 handle lib.run":                     "",
		"runtime.chansend1 example.com/other.flush":            "",
	} {
		assert.Equal(t, want, blockageOf(stackOf(functions), []string{"example.com/lib"}), functions)
	}
}

func TestBlockageHasToLast(t *testing.T) {
	ack, flush := stackOf("runtime.chansend1 lib.ack"), stackOf("runtime.chansend1 lib.flush")
	sampled := [][][]runtime.Frame{{ack, ack, ack, flush}, {ack, ack}, {ack, ack, flush}}
	want := []string{"2 goroutines are blocked in the library, in a send on a channel at conn.go:7 (lib.ack)"}
	assert.Equal(t, want, describeBlockages(sampled, []string{"example.com/lib"}))
}
