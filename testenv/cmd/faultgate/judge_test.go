package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

// savedHistory saves a history with two acknowledged records and the given stored records.
func savedHistory(t *testing.T, verdict evidence.Verdict, stored ...history.Stored) string {
	t.Helper()
	h := history.New(history.Promises{})
	h.Append(history.Event{Kind: history.Injected, Name: "the leader\x1b[2J is killed"})
	h.Append(history.Event{Kind: history.Acknowledged, Span: h.Send(0, 2)})
	for _, failed := range check.Record(h, h.Now(), [][]history.Stored{stored}).Judge(check.Stored) {
		h.Append(failed.Event(h.Promises()))
	}
	h.Append(history.Event{Kind: history.Concluded, Name: string(verdict), Text: "the broker exited"})
	var file bytes.Buffer
	require.NoError(t, h.Save(&file))
	return file.String()
}

func TestSavedHistoryIsJudgedFromItsEvents(t *testing.T) {
	first, second := history.Stored{ID: 1}, history.Stored{ID: 2, Offset: 1}
	whole, lossy := savedHistory(t, evidence.Recovered, first, second), savedHistory(t, evidence.NotRecovered, first)
	for name, test := range map[string]struct {
		file string
		code int
		want string
	}{
		"recovered":   {whole, results.ExitOK, `: recovered; 5 of 5 checks judged again`},
		"lost":        {lossy, results.ExitFailed, `(?s): not recovered;.*failed: topic/no-loss: .*record 2:.*injected.*sent.*acknowledged.*not stored`},
		"edited":      {strings.Replace(whole, `,{"o":1,"id":2}`, "", 1), results.ExitFailed, `changed: topic/no-loss was recorded as check-passed`},
		"environment": {savedHistory(t, evidence.Environment, first, second), results.ExitEnvironment, `reason: the broker exited`},
		"cut short":   {lossy[:strings.LastIndex(lossy, `{"seq"`)], exitUsage, `incomplete`},
		"no events":   {`{"history_format":1}`, exitUsage, `incomplete`},
		"a report":    {`{"format":1}`, exitUsage, `not a history`},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(dir, history.FileName), []byte(test.file), 0o600))
			stdout, stderr := says(t, test.code, "judge", dir)
			require.Regexp(t, test.want, stdout+stderr)
			require.NotContains(t, stdout, "\x1b")
		})
	}
	_, stderr := says(t, exitUsage, "judge", t.TempDir())
	require.Contains(t, stderr, "has no history.jsonl")
}
