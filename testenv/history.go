package testenv

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

// latestHistory returns nil if the test has none.
func (e *Env) latestHistory() *history.History {
	if len(e.histories) == 0 {
		return nil
	}
	return e.histories[len(e.histories)-1]
}

// noteInHistory appends an event about a fault to the latest history, if the test has one.
func (e *Env) noteInHistory(kind history.Kind, fault string) {
	if h := e.latestHistory(); h != nil {
		h.Append(history.Event{Kind: kind, Name: fault})
	}
}

// addHistories numbers the later ones of a test with several workloads, such as the fault-free run of a sweep.
func (e *Env) addHistories(b *evidence.Bundle) {
	for i, h := range e.histories {
		h.Append(history.Event{Kind: history.Concluded, Name: string(e.result.Verdict), Text: e.result.Reason})
		name := history.FileName
		if i > 0 {
			name = strings.Replace(name, ".", fmt.Sprintf("-%d.", i+1), 1)
		}
		b.Add(name, "each send, delivery, commit, fault and check; faultgate judge reads it", func(_ context.Context, w io.Writer) error { return h.Save(w) })
	}
}
