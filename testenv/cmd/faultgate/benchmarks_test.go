package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/docgen"
)

// TestBenchmarkTable holds each table of docs/performance.md to testenv/testdata/benchmarks.txt,
// which has what go test has printed.
func TestBenchmarkTable(t *testing.T) {
	const page = root + "docs/performance.md"
	text, err := os.ReadFile(root + "testenv/testdata/benchmarks.txt")
	require.NoError(t, err)
	measured := readBenchmarks(string(text))
	upToDate(t, page, "<!-- hardware:begin -->\n", "<!-- hardware:end -->", measured.hardware+"\n")
	for _, name := range measured.names {
		upToDate(t, page, "<!-- "+name+":begin -->\n", "<!-- "+name+":end -->", docgen.Table(measured.tables[name]))
	}
}

type benchmarks struct {
	hardware string
	names    []string
	// tables have a row for each part of a benchmark, and a column for each unit.
	tables map[string][][]string
}

// result is a line like "BenchmarkStart/kafka-4.4.0-2  5  1.804 testenv-s". What follows the
// last hyphen of the name is the number of processors.
var result = regexp.MustCompile(`^Benchmark([^/\s]+?)(?:/(\S+?))?(?:-(\d+))?\s+\d+\s+(.+)$`)

func readBenchmarks(printed string) benchmarks {
	b := benchmarks{tables: map[string][][]string{}}
	var processors, model string
	for line := range strings.Lines(printed) {
		line = strings.TrimSpace(line)
		if cpu, is := strings.CutPrefix(line, "cpu: "); is {
			model = " of " + cpu
		}
		m := result.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		processors = m[3]
		head, row := []string{""}, []string{m[2]}
		figures := strings.Fields(m[4])
		for pair := range slices.Chunk(figures[:len(figures)/2*2], 2) {
			head, row = append(head, pair[1]), append(row, pair[0])
		}
		if m[2] == "" {
			head, row = head[1:], row[1:]
		}
		if b.tables[m[1]] == nil {
			b.names = append(b.names, m[1])
			b.tables[m[1]] = [][]string{head}
		}
		b.tables[m[1]] = append(b.tables[m[1]], row)
	}
	if processors == "" {
		processors = "1"
	}
	b.hardware = "Processors: " + processors + model + "."
	return b
}

func TestBenchmarksAreReadAsGoTestPrintsThem(t *testing.T) {
	b := readBenchmarks("goos: linux\ncpu: Some CPU @ 2.00GHz\n" +
		"BenchmarkStart/kafka-4.4.0-2 \t 3\t 1.994 testenv-s\t 0.3571 ratio-time\nBenchmarkDetection-2 \t 200\t 10.02 p50-ms\nPASS\n")
	assert.Equal(t, "Processors: 2 of Some CPU @ 2.00GHz.", b.hardware)
	assert.Equal(t, []string{"Start", "Detection"}, b.names)
	assert.Equal(t, [][]string{{"", "testenv-s", "ratio-time"}, {"kafka-4.4.0", "1.994", "0.3571"}}, b.tables["Start"])
	assert.Equal(t, [][]string{{"p50-ms"}, {"10.02"}}, b.tables["Detection"])
}
