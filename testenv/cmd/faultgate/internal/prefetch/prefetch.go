package prefetch

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/catalogue"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
)

// Item is a download that a run needs.
type Item struct {
	// What is "go modules and tests", "jars" or "image".
	What string `json:"what"`
	// Of names the item: "kafka 3.9.2".
	Of string `json:"of"`
	// Where is a directory or an image; empty for the caches of the go command.
	Where  string `json:"where,omitempty"`
	Bytes  int64  `json:"bytes,omitempty"`
	TookMS int64  `json:"took_ms"`
	// Error is the reason why the item is missing.
	Error string `json:"error,omitempty"`
}

// Fetcher downloads the wanted items.
type Fetcher struct {
	Suite *suite.Suite
	// Runtime returns the runtime. It is called only if a broker is wanted.
	Runtime func(ctx context.Context) (runtime.Runtime, error)
	// Progress receives messages about each step.
	Progress func(format string, args ...any)
}

// Modules downloads the Go modules and builds the tests.
func (f Fetcher) Modules(ctx context.Context, w Wanted) []Item {
	var all []Item
	for _, clients := range w.Clients {
		if ctx.Err() != nil {
			break
		}
		of := suite.Set{Clients: clients}.String()
		if len(clients) == 0 {
			of = "the versions of go.mod"
		}
		f.Progress("Go modules and tests with %s", of)
		all = append(all, timed(Item{What: "go modules and tests", Of: of}, func(*Item) error { return f.Suite.Download(ctx, clients) }))
	}
	return all
}

// Brokers downloads the jars of brokers, or builds their images, one after the other, because
// only one Maven runs at a time.
func (f Fetcher) Brokers(ctx context.Context, w Wanted) []Item {
	if len(w.Brokers) == 0 {
		return nil
	}
	rt, err := f.Runtime(ctx)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return []Item{{What: "jars", Of: "all brokers", Error: err.Error()}}
	}
	what := map[string]string{"container": "image", "process": "jars"}[rt.Name()]
	var all []Item
	for i, b := range w.sorted() {
		if ctx.Err() != nil {
			break
		}
		f.Progress("%s of %s %s (%d of %d)", what, b.Name, b.Version, i+1, len(w.Brokers))
		all = append(all, timed(Item{What: what, Of: b.Name + " " + b.Version}, func(item *Item) error {
			bill, err := catalogue.Jars(b.Name, b.Version)
			if err != nil {
				return err
			}
			made, err := rt.Prepare(ctx, bill, f.Progress)
			item.Where, item.Bytes = made.Name, made.Bytes
			return err
		}))
	}
	return all
}

func timed(item Item, get func(*Item) error) Item {
	began := time.Now()
	if err := get(&item); err != nil {
		item.Error = err.Error()
	}
	item.TookMS = time.Since(began).Milliseconds()
	return item
}

// Result lists the items at the end.
type Result struct {
	Items []Item `json:"items"`
	// Interrupted is set if the downloads ended early.
	Interrupted bool `json:"interrupted"`
}

// Complete reports whether all wanted items were downloaded.
func (r Result) Complete() bool {
	for _, i := range r.Items {
		if i.Error != "" {
			return false
		}
	}
	return !r.Interrupted
}

func (i Item) String() string { return fmt.Sprintf("%s of %s", i.What, i.Of) }
