package trackrecord

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// Sighting is a failure of a known-bad combination.
type Sighting struct {
	Case          string `json:"case"`
	Client        string `json:"client"`
	ClientVersion string `json:"client_version"`
	Broker        string `json:"broker"`
	BrokerVersion string `json:"broker_version"`
	Runtime       string `json:"runtime"`
	// Date is the day in UTC: 2026-01-31.
	Date string `json:"date"`
	// Commit is the commit of the suite.
	Commit string `json:"commit"`
	// Symptom is the reason that the test reported.
	Symptom string `json:"symptom"`

	// later is the original JSON of the sighting, if it has fields of a later version.
	later json.RawMessage
}

// UnmarshalJSON keeps unknown fields.
func (s *Sighting) UnmarshalJSON(text []byte) error {
	type fields Sighting
	known := json.NewDecoder(bytes.NewReader(text))
	known.DisallowUnknownFields()
	if known.Decode((*fields)(s)) == nil {
		return nil
	}
	s.later = slices.Clone(text)
	return json.Unmarshal(text, (*fields)(s))
}

// MarshalJSON writes unknown fields back.
func (s Sighting) MarshalJSON() ([]byte, error) {
	if s.later != nil {
		return s.later, nil
	}
	type fields Sighting
	return json.Marshal(fields(s))
}

// place compares the case, versions and runtime of two sightings. The record keeps only the
// latest sighting of each such place.
func place(a, b Sighting) int {
	return cmp.Or(strings.Compare(a.Case, b.Case), strings.Compare(a.ClientVersion, b.ClientVersion),
		strings.Compare(a.BrokerVersion, b.BrokerVersion), strings.Compare(a.Runtime, b.Runtime))
}

// Record is the latest sighting of each case with each client and broker version in each
// runtime, sorted.
type Record []Sighting

// With returns the record with the combinations that failed in these controls on this day.
// Sightings of other places stay, and so does a later one of the same place. A sighting with
// fields of a later version stays beside the new one, because those fields describe only that
// sighting.
func (r Record) With(controls results.Controls, day time.Time, commit string) Record {
	all := slices.Clone(r)
	for _, c := range controls {
		if c.Seen == nil {
			continue
		}
		cell := c.Seen
		all = append(all, Sighting{
			Case: cell.Case, Client: cell.Client, ClientVersion: cell.ClientVersion,
			Broker: cell.Broker, BrokerVersion: cell.BrokerVersion, Runtime: cell.Runtime,
			Date: day.UTC().Format(time.DateOnly), Commit: commit, Symptom: symptom(cell.Reason),
		})
	}
	// The latest sighting of a place comes first; on the same day, the one that was added last.
	slices.Reverse(all)
	slices.SortStableFunc(all, func(a, b Sighting) int { return cmp.Or(place(a, b), strings.Compare(b.Date, a.Date)) })
	kept := Record{}
	for i, s := range all {
		if i == 0 || place(s, all[i-1]) != 0 || s.later != nil {
			kept = append(kept, s)
		}
	}
	return kept
}

// symptom returns a reason without the part that the case lists anyway.
func symptom(reason string) string {
	reason, _, _ = strings.Cut(reason, "listed as known-bad: ")
	return strings.Join(strings.Fields(reason), " ")
}

// Of returns the latest sightings of a listed combination, one for each runtime. An empty version
// matches any.
func (r Record) Of(name, client, broker string) []Sighting {
	latest := map[string]Sighting{}
	for _, s := range r {
		if s.Case == name && (client == "" || s.ClientVersion == client) && (broker == "" || s.BrokerVersion == broker) && s.Date > latest[s.Runtime].Date {
			latest[s.Runtime] = s
		}
	}
	var all []Sighting
	for _, s := range latest {
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b Sighting) int { return strings.Compare(a.Runtime, b.Runtime) })
	return all
}
