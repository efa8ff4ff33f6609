package gate

import (
	"encoding/json"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/document"
)

// maxResults is how many results a command reads, in all its files together.
const maxResults = 50_000

// quota counts the results that have been read.
type quota int

// take counts the results of a file without allocating them, and rejects too many.
func (q *quota) take(f document.File) error {
	for _, d := range f.Documents {
		var lists struct{ Cells, Failures, Environment []struct{} }
		if d.Kind == document.Report && json.Unmarshal(d.JSON, &lists) == nil {
			*q += quota(len(lists.Cells) + len(lists.Failures) + len(lists.Environment))
		}
	}
	if *q > maxResults {
		return fmt.Errorf("%d results exceed the limit of %d; split the input", *q, maxResults)
	}
	return nil
}
