package document

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

const report = "{\n  \"cells\": [{\"case\": \"größer\"}]\n}\n"

func TestDocumentIsFoundAsPeopleHaveIt(t *testing.T) {
	wide := func(order unicode.Endianness, mark unicode.BOMPolicy, text string) string {
		s, err := unicode.UTF16(order, mark).NewEncoder().String(text)
		require.NoError(t, err)
		return s
	}
	const windows = "{\r\n  \"cells\": [{\"case\": \"größer\"}]\r\n}\r\n"
	for name, test := range map[string]struct {
		text string
		line int
	}{
		"as it was printed":         {report, 1},
		"byte-order mark":           {"\ufeff" + report, 1},
		"CRLF":                      {windows, 1},
		"UTF-16 of PowerShell":      {wide(unicode.LittleEndian, unicode.UseBOM, windows), 1},
		"UTF-16, big end first":     {wide(unicode.BigEndian, unicode.UseBOM, windows), 1},
		"UTF-16 without a mark":     {wide(unicode.LittleEndian, unicode.IgnoreBOM, report), 1},
		"big end, without a mark":   {wide(unicode.BigEndian, unicode.IgnoreBOM, report), 1},
		"lines of stderr around it": {"pass 1.2s a/b\n{\"level\": \"info\"}\n[signal SIGSEGV]\n{not JSON\n" + report + "faultgate: wrote x\n{", 5},
		"marks of joined files":     {"\ufeffone\n\ufeff" + report, 2},
	} {
		path := filepath.Join(t.TempDir(), "run.json")
		require.NoError(t, os.WriteFile(path, []byte(test.text), 0o600))
		f, err := Read(path)
		require.NoError(t, err, name)
		at := 0
		for f.Documents[at].Kind != Report {
			at++
		}
		d := f.Documents[at]
		require.NoError(t, d.Err, name)
		require.Equal(t, test.line, d.Line, name)
		require.JSONEq(t, report, string(d.JSON), name)
	}
}

func TestFileOfHalfAMarkedCharacterIsCut(t *testing.T) {
	text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(report)
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "run.json")
	require.NoError(t, os.WriteFile(path, []byte(text[:len(text)-9]), 0o600))
	f, err := Read(path)
	require.NoError(t, err)
	require.ErrorIs(t, f.Documents[0].Err, ErrCut)
}

func FuzzReportIsFoundBehindAnyLines(f *testing.F) {
	for _, lines := range []string{"", "{", "[1,", "[", "}{", "{\"a\":\"", "{\"cells\":[{}]}", "\ufeff[]", "\x00", "\xff\xfe{", "go: downloading x\r\n\"\n{}"} {
		f.Add(lines)
	}
	f.Fuzz(func(t *testing.T, lines string) {
		text, err := decoded([]byte(lines))
		if err != nil {
			return
		}
		// An unclosed bracket in text could absorb the appended report, so the report is checked only if the
		// documents of text alone have no errors.
		front := find(text)
		behind := find(append(text, "\n"+report...))
		last := 0
		for _, d := range behind.Documents {
			require.GreaterOrEqual(t, d.Line, last)
			last = d.Line
			if d.Err == nil {
				require.True(t, json.Valid(d.JSON))
			}
		}
		for _, d := range front.Documents {
			if d.Err != nil {
				return
			}
		}
		found := behind.Documents[len(behind.Documents)-1]
		if found.Err == nil {
			require.Equal(t, Report, found.Kind)
			require.JSONEq(t, report, string(found.JSON))
			require.Equal(t, 2+strings.Count(string(text), "\n"), found.Line)
		}
	})
}
