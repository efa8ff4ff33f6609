package trackrecord

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestFileIsReadBackAsItWasWritten(t *testing.T) {
	path := filepath.Join(t.TempDir(), "record.json")
	r, err := Read(path)
	require.NoError(t, err)
	require.Empty(t, r)
	require.NoError(t, r.Write(path))
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "[]\n", string(text))

	r = r.With(judged(true, "v1.0.0", "process", evidence.NotRecovered, "dead"), day(1), "abc")
	require.NoError(t, r.Write(path))
	again, err := Read(path)
	require.NoError(t, err)
	require.Equal(t, r, again)
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Len(t, left, 1)
}

func TestFileThatIsNoRecordIsNotOverwritten(t *testing.T) {
	path := filepath.Join(t.TempDir(), "record.json")
	const one = `[{"case":"a/b","date":"2026-03-01"}]`
	for text, want := range map[string]string{
		"":                                      "it is empty; restore it, or remove it",
		"no record":                             "there is no JSON in it",
		"{}":                                    "it is not a list of observed failures",
		`[{"case":"a/b","date":"yesterday"}]`:   "each entry needs a case and a date like 2026-01-31",
		`[{"date":"2026-03-01"}]`:               "each entry needs a case",
		`[{"sighted":1}]`:                       "each entry needs a case",
		`{"cells":[]}`:                          "it is a report of faultgate run -json; name the file of an earlier --record",
		`[{"case":"a/b","outcome":"x"}]`:        "it is the outcome of faultgate controls -json",
		one[:len(one)-3]:                        "it is truncated; restore the file",
		one + "\n" + one:                        "a second list begins in line 2",
		"<<<<<<< HEAD\n" + one:                  "line 1 is not part of the record",
		"[\n<<<<<<< HEAD\n" + one[1:]:           "line 1 is not part of the record; remove the line, or finish the merge",
		one[:len(one)-1] + ",\n<<<<<<< HEAD\n]": "line 2: invalid character '<'",
	} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		require.ErrorContains(t, Note(path, nil, day(1), "abc"), "read the track record "+path+": "+want, text)
		kept, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, text, string(kept))
	}
}

func TestRecordOfTheRepositoryComesBackByteByByte(t *testing.T) {
	const kept = "../../../../testdata/trackrecord.json"
	r, err := Read(kept)
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "record.json")
	require.NoError(t, r.With(nil, day(1), "abc").Write(path))
	want, err := os.ReadFile(kept)
	require.NoError(t, err)
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, string(want), string(got))
}

func TestRunsThatEndAtOnceAreAllNoted(t *testing.T) {
	path := filepath.Join(t.TempDir(), "record.json")
	var runs sync.WaitGroup
	for i := range 20 {
		runs.Go(func() {
			assert.NoError(t, Note(path, judged(true, fmt.Sprintf("v1.%d.0", i), "process", evidence.NotRecovered, "dead"), day(1), "abc"))
		})
	}
	runs.Wait()
	r, err := Read(path)
	require.NoError(t, err)
	require.Len(t, r, 20)
}

// A later version may record more fields of a sighting. They must not move to another sighting.
func TestFieldsOfALaterVersionStay(t *testing.T) {
	dir := t.TempDir()
	const later = `[{"case":"pulsarquota/one","client_version":"v1.0.0","broker_version":"3.0.2","runtime":"process","date":"2026-03-01","engine":{"z":1,"a":"<2>"}}]`
	text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(later + "\r\n")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "file"), []byte(text), 0o600))
	path := filepath.Join(dir, "record.json")
	require.NoError(t, os.Symlink("file", path))
	for range 2 {
		require.NoError(t, Note(path, judged(true, "v1.0.0", "process", evidence.NotRecovered, "dead"), day(2), "abc"))
	}
	r, err := Read(path)
	require.NoError(t, err)
	require.Len(t, r, 2)
	require.Equal(t, sighting("v1.0.0", "process", "2026-03-02", "abc", "dead"), r[0])
	was, err := json.Marshal(r[1:])
	require.NoError(t, err)
	require.JSONEq(t, later, string(was))
	require.Equal(t, r[:1], Record(r.Of("pulsarquota/one", "", "")))
	info, err := os.Lstat(path)
	require.NoError(t, err)
	require.Equal(t, os.ModeSymlink, info.Mode().Type())
}
