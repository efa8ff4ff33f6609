package results

import (
	"encoding/json"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/document"
)

// These limit all files of a command together. A real report reaches the size limit of a file at about maxResults.
const (
	maxResults = 250_000
	maxBytes   = 512 << 20
)

// quota counts the input that has been read.
type quota struct{ results, bytes int }

// take counts the results of a report without allocating them, rejects too many, and returns the number of cells.
func (q *quota) take(report []byte) (int, error) {
	if q.bytes += len(report); q.bytes > maxBytes {
		return 0, fmt.Errorf("%w: the reports exceed the limit of %d MB in all", document.ErrTooLarge, maxBytes>>20)
	}
	var lists struct{ Cells, Failures, Environment []struct{} }
	_ = json.Unmarshal(report, &lists) // parse reports the error, with the real types.
	if q.results += len(lists.Cells) + len(lists.Failures) + len(lists.Environment); q.results > maxResults {
		return 0, fmt.Errorf("%w: %d results exceed the limit of %d", document.ErrTooLarge, q.results, maxResults)
	}
	return len(lists.Cells), nil
}
