package servicetest

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
)

const testPrefix idPrefix = "77777777"

func FuzzScannerFindsEachIDOfALineOnceInAnyPieces(f *testing.F) {
	f.Add([]byte(`{"id":777777777000001,"ref":"777777777000001"}`+"\n\x0f27777777770000021\nnone\n777777777+00003 77777777700000"), 4)
	f.Add([]byte("7777777777777777777"), 1)
	f.Fuzz(func(t *testing.T, text []byte, size int) {
		var want sightings
		for line := range strings.Lines(string(text)) {
			found := map[uint64]bool{}
			for at := range len(line) - idDigits + 1 {
				number, isID := strings.CutPrefix(line[at:at+idDigits], string(testPrefix))
				if n, err := strconv.ParseUint(number, 10, 32); isID && err == nil && !found[n] {
					found[n] = true
					want.add(sighting{n: int(n)})
				}
			}
		}
		s := &scanner{prefix: testPrefix, into: &sightings{}}
		for piece := range slices.Chunk(text, max(1, size)) {
			_, _ = s.Write(piece)
		}
		assert.Equal(t, want.list, s.into.list)
	})
}

func TestEndlessOutputTakesBoundedMemory(t *testing.T) {
	s, log := &scanner{prefix: testPrefix, into: &sightings{}}, &program.Log{}
	for _, piece := range []string{strings.Repeat("x", 1<<16), strings.Repeat(testPrefix.id(1)+"\n", 1<<10)} {
		for range 100 {
			_, _ = s.Write([]byte(piece))
			_, _ = log.Write([]byte(piece))
			require.Less(t, len(s.carry)+len(s.head), 200)
		}
	}
	assert.Len(t, s.into.list, maxCopies)
	assert.LessOrEqual(t, len(log.String()), 2<<20)
}

func TestCallbackCountsOnlyWhatItHasAccepted(t *testing.T) {
	c, err := listenForCallbacks(t.Context(), testPrefix)
	require.NoError(t, err)
	defer c.server.Close()
	post := func(n int) int {
		var body bytes.Buffer
		w := gzip.NewWriter(&body)
		_, _ = w.Write([]byte(testPrefix.id(n) + "\n" + testPrefix.id(n)))
		require.NoError(t, w.Close())
		request, err := http.NewRequest(http.MethodPost, c.url+"/v1/logs", &body)
		require.NoError(t, err)
		request.Header.Set("Content-Encoding", "gzip")
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		return response.StatusCode
	}
	rejection := c.reject()
	require.NoError(t, rejection.Apply(t.Context()))
	require.Error(t, rejection.Bites(t.Context()))
	assert.Equal(t, http.StatusServiceUnavailable, post(1))
	require.NoError(t, rejection.Bites(t.Context()))
	require.NoError(t, rejection.Heal(t.Context()))
	assert.Equal(t, http.StatusOK, post(2))
	seen, _ := c.read(t.Context())
	assert.Equal(t, []sighting{{n: 2}}, seen.list)
}

func TestMessageInTwoOutputsIsAMistake(t *testing.T) {
	s := &spec{outTopics: []topic{{name: "billed"}, {name: "audit"}}}
	output := &sightings{list: []sighting{{n: 1}, {n: 1, stream: 1}, {n: 2, stream: keys}}}
	require.NoError(t, s.fansOut(output))
	output.add(sighting{n: 1, stream: keys + 1})
	assert.ErrorContains(t, s.fansOut(output), "billed and audit")
}
