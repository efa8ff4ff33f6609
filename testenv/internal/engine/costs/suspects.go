package costs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// In and Out are the environment variables with the directories from which an exploration reads suspects, and to which it
// writes them. With In, it draws no episodes. They are no BROKERFAULT_ settings, because only faultgate sets them.
const (
	In  = "FAULTGATE_SUSPECTS_IN"
	Out = "FAULTGATE_SUSPECTS_OUT"
)

// Budgets is how long a run may start replays of suspects, as a multiple of the exploration's budget. The suspects are
// the expensive episodes of one budget, and some need several waves.
const Budgets = 3

// Suspect is an episode that may cost far more on the new version (head) than the old (base).
type Suspect struct {
	Schedule string `json:"schedule"`
	// Head has the costs of the episode that was drawn, and Base the highest of the base's replays. Base is nil before those.
	Head Costs `json:"head"`
	Base Costs `json:"base"`
}

func fileOf(dir, exploration string) string { return filepath.Join(dir, url.QueryEscape(exploration)) }

// Append adds a suspect to those of an exploration. Each is written immediately, since a client may crash the process.
func Append(dir, exploration string, s Suspect) error {
	f, err := os.OpenFile(fileOf(dir, exploration), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("write the costs of an episode: %w", err)
	}
	return errors.Join(json.NewEncoder(f).Encode(s), f.Close())
}

// Read returns the suspects of an exploration, each schedule once, in the order in which to replay them.
// It leaves out a line that a crash has cut short.
func Read(dir, exploration string) (suspects []Suspect, err error) {
	text, err := os.ReadFile(fileOf(dir, exploration))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the costs of episodes: %w", err)
	}
	seen := map[string]bool{}
	for line := range bytes.Lines(text) {
		var s Suspect
		if json.Unmarshal(line, &s) == nil && !seen[s.Schedule] {
			seen[s.Schedule] = true
			suspects = append(suspects, s)
		}
	}
	return inTurns(suspects), nil
}

func (s Suspect) excesses() []schedule.Bound { return s.Head.Exceeded(s.Base) }

// inTurns queues each suspect under the rarest of its excessive costs, the shortest schedule first, and takes from the
// queues round-robin. A cost that hundreds of episodes share, as with an open bug, then cannot crowd out the others.
func inTurns(suspects []Suspect) (ordered []Suspect) {
	frequency := map[string]int{}
	for _, s := range suspects {
		for _, bound := range s.excesses() {
			frequency[bound.Cost]++
		}
	}
	queues := map[string][]Suspect{}
	byLength := func(a, b Suspect) int { return len(a.Schedule) - len(b.Schedule) }
	for _, s := range slices.SortedStableFunc(slices.Values(suspects), byLength) {
		var rarest string
		for _, bound := range s.excesses() {
			if rarest == "" || frequency[bound.Cost] < frequency[rarest] {
				rarest = bound.Cost
			}
		}
		queues[rarest] = append(queues[rarest], s)
	}
	names := slices.SortedFunc(maps.Keys(queues), byImportance)
	for turn := 0; len(ordered) < len(suspects); turn++ {
		for _, name := range names {
			if turn < len(queues[name]) {
				ordered = append(ordered, queues[name][turn])
			}
		}
	}
	return ordered
}

// byImportance orders cost names, with unknown units last.
func byImportance(a, b string) int {
	return cmp.Or(cmp.Compare(uint(rank(a)), uint(rank(b))), cmp.Compare(a, b))
}
