package costs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
)

// In and Out are the environment variables with the directories from which an exploration reads suspects, and to which it
// writes them. With In, it draws no episodes. They are no BROKERFAULT_ settings, because only faultgate sets them.
const (
	In  = "FAULTGATE_SUSPECTS_IN"
	Out = "FAULTGATE_SUSPECTS_OUT"
)

// Budgets limits how long a run begins to replay suspects, in budgets of the exploration. The suspects are the expensive
// ones among the episodes of one budget, and some need several waves.
const Budgets = 3

// Suspect is an episode that may cost the head far more than the base.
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
			seen[s.Schedule], suspects = true, append(suspects, s)
		}
	}
	return inTurns(suspects), nil
}
