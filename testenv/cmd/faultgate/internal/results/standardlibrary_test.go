package results

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestModuleWithoutADotIsNotTheStandardLibrary(t *testing.T) {
	for _, tt := range []struct {
		function, position string
		standard           bool
	}{
		{"runtime.mapassign", "/usr/lib/go/src/runtime/map.go:1", true},
		{"sync.runtime_Semacquire", "/go/pkg/mod/golang.org/toolchain@v0.0.1-go1.26.0.linux-amd64/src/runtime/sema.go:1", true},
		{"net/http.(*Server).Serve", "net/http/server.go:1", true},
		{"panic", "/go/src/runtime/panic.go:1", true},
		{"main.main", "_testmain.go:1", true},
		{"billing.(*Ledger).Add", "/home/a/src/billing/ledger.go:1", false},
		{"billing/internal/bus.Send", "/src/internal/bus/bus.go:1", false},
		{"billing.Add", "billing@v0.0.0/ledger.go:1", false},
		{"database/orders.Add", "/home/a/orders/orders.go:1", false},
		{"go.uber.org/zap.Info", "/src/go/pkg/mod/go.uber.org/zap@v1.0.0/logger.go:1", false},
	} {
		race := firstRace{lines: []string{"Read at 0x01 by goroutine 7:", "  " + tt.function + "()", "      " + tt.position + " +0x1", "  example.com/caller.Run()", "      /run.go:3"}}
		assert.Equal(t, tt.standard, race.accesses()[0].function != tt.function, tt.function)
		crash := parseTraceback(strings.Split("panic: x\ngoroutine 7 [running]:\n"+tt.function+"(0x1)\n\t"+tt.position+" +0x1", "\n"))
		assert.Equal(t, tt.standard, len(crash.frames) == 0, tt.function)
	}
}
