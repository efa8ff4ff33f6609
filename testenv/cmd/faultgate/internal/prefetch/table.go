package prefetch

import (
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
)

const mega = 1 << 20

// Text returns a table for a terminal, with the errors of missing items below it.
func (r Result) Text() string {
	t := render.Table{Head: []string{"state", "what", "of", "size", "time", "where"}}
	var bytes int64
	there, errors := 0, ""
	for _, i := range r.Items {
		state, size := "there", ""
		if i.Bytes > 0 {
			size = fmt.Sprintf("%d MB", i.Bytes/mega)
		}
		if i.Error != "" {
			state = "not there"
			errors += fmt.Sprintf("%s: %s\n", i, i.Error)
		} else {
			there++
			bytes += i.Bytes
		}
		took := (time.Duration(i.TookMS) * time.Millisecond).Round(100 * time.Millisecond)
		t.Rows = append(t.Rows, []string{state, i.What, i.Of, size, took.String(), i.Where})
	}
	end := fmt.Sprintf("%d of %d are ready; the brokers take %d MB", there, len(r.Items), bytes/mega)
	if r.Interrupted {
		end += "; interrupted, so the list is incomplete"
	}
	return t.Text() + errors + end + "\n"
}
