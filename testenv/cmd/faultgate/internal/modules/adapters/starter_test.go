package adapters

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

func TestStarterOfEachLibraryIsShortAndStrict(t *testing.T) {
	for _, module := range library.Paths() {
		text, err := Standalone{Module: module, Package: "orders", Test: "TestBus", Name: "bus", Prefix: "bus"}.Starter()
		require.NoError(t, err)
		_, code, _ := strings.Cut(string(text), "\n)\n")
		assert.LessOrEqual(t, strings.Count(code, "\n"), 66, module)
		for _, want := range []string{`Name: +"bus"`, `Module: "` + module + `"`, `Strict: +true`, `test.Sweep\(t, busUnderTest\(\)\)`, `// busUnderTest is`} {
			assert.Regexp(t, want, code, module)
		}
		assert.NotRegexp(t, `ordersBus|"reflect"|KnownBad`, string(text), module)
	}
}

func TestCopyDeclaresNoNameThatAnotherFileImports(t *testing.T) {
	text, err := Standalone{
		Module: "github.com/segmentio/kafka-go", Package: "orders", Test: "TestBus", Trial: trial,
		Prefix: "kafkaGo", Reserved: []string{"kafkaGoLog"},
	}.Source()
	require.NoError(t, err)
	assert.Contains(t, string(text), "func kafkaGoLog2(")
}

func TestStarterAvoidsTheNamesOfItsPackage(t *testing.T) {
	declared := map[string]bool{"log": true, "ordersBusUnderTest": true}
	text, err := Standalone{Module: "github.com/segmentio/kafka-go", Package: "orders", Test: "TestBus", Prefix: "ordersBus", Declared: declared}.Starter()
	require.NoError(t, err)
	assert.Contains(t, string(text), `ordersBusLog "log"`)
	assert.Contains(t, string(text), "func ordersBusUnderTest2()")
	assert.NotContains(t, string(text), "Name:")
}
