package document

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

const report = "{\n  \"cells\": [{\"case\": \"größer\"}]\n}\n"

func wide(t *testing.T, order unicode.Endianness, text string) string {
	s, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(text)
	require.NoError(t, err)
	return s
}

func collect(text []byte) (all []Document, err error) {
	for d, err := range All(text) {
		if err != nil {
			return all, err
		}
		all = append(all, d)
	}
	return all, nil
}

func documentsOf(t *testing.T, file string) ([]Document, error) {
	path := filepath.Join(t.TempDir(), "run.json")
	require.NoError(t, os.WriteFile(path, []byte(file), 0o600))
	text, err := Read(path)
	require.NoError(t, err)
	return collect(text)
}

func TestByteOrderMarkSelectsTheEncoding(t *testing.T) {
	windows := strings.ReplaceAll(report, "\n", "\r\n")
	for name, file := range map[string]string{
		"no mark":              report,
		"UTF-8":                "\ufeff" + report,
		"CRLF":                 windows,
		"UTF-16 of PowerShell": wide(t, unicode.LittleEndian, windows),
		"big-endian UTF-16":    wide(t, unicode.BigEndian, windows),
	} {
		all, err := documentsOf(t, file)
		require.NoError(t, err, name)
		require.Len(t, all, 1, name)
		require.JSONEq(t, report, string(all[0].JSON), name)
	}
}

func TestReadingEndsAtWhatIsNotJSON(t *testing.T) {
	for file, want := range map[string]string{
		"building the tests\n" + report:                "line 1: invalid character 'b'",
		report + "\nwrote x\n" + report:                "line 5: invalid character 'w'",
		report + report[:20]:                           "it is truncated, after line 5",
		wide(t, unicode.LittleEndian, report)[:2*17+1]: "it is truncated, after line 2",
		strings.Repeat("[\n", 100_000):                 "line 10001: .*exceeded max depth",
	} {
		_, err := documentsOf(t, file)
		require.Error(t, err)
		require.Regexp(t, want, err.Error())
	}
}

func FuzzReportFollowsAnyDocuments(f *testing.F) {
	for _, text := range []string{
		"", "{", "[1,", "[", "}{", "{\"a\":\"", "{\"cells\":[{}]}", "\ufeff[]", "\x00", "\xff\xfe{", "1 {}\r\n\"\n{}",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		front, err := collect([]byte(text))
		for _, d := range front {
			require.True(t, json.Valid(d.JSON))
		}
		if err != nil {
			return
		}
		all, err := collect([]byte(text + "\n" + report))
		require.NoError(t, err)
		require.Len(t, all, len(front)+1)
		found := all[len(front)]
		require.JSONEq(t, report, string(found.JSON))
		require.Equal(t, 2+strings.Count(text, "\n"), found.Line)
	})
}

func BenchmarkAll(b *testing.B) {
	for name, unit := range map[string]string{"reports": report, "brackets": "[\n"} {
		for _, n := range []int{10_000, 100_000} {
			text := []byte(strings.Repeat(unit, n))
			b.Run(fmt.Sprint(name, "/", n), func(b *testing.B) {
				for b.Loop() {
					_, _ = collect(text)
				}
			})
		}
	}
}
