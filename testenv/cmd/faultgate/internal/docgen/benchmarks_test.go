package docgen

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBenchmarksAreReadAsGoTestPrintsThem(t *testing.T) {
	b := readBenchmarks("goos: linux\ncpu: Some CPU @ 2.00GHz\n" +
		"BenchmarkStart/kafka-4.4.0-2 \t 3\t 1.994 testenv-s\t 0.3571 ratio-time\nBenchmarkDetection-2 \t 200\t 10.02 p50-ms\nPASS\n")
	assert.Equal(t, "CPUs: 2 of Some CPU @ 2.00GHz.", b.hardware)
	assert.Equal(t, []string{"Start", "Detection"}, b.names)
	assert.Equal(t, [][]string{{"", "testenv-s", "ratio-time"}, {"kafka-4.4.0", "1.994", "0.3571"}}, b.tables["Start"])
	assert.Equal(t, [][]string{{"p50-ms"}, {"10.02"}}, b.tables["Detection"])
}
