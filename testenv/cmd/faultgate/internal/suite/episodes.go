package suite

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/costs"
)

// Episodes says what the explorations among a suite's cases run.
type Episodes struct {
	Budget time.Duration
	Seed   uint64
}

// episodeSettings returns none without an exploration, because versions of testenv that have no episodes reject them.
func (s *Suite) episodeSettings(crashed []string) []string {
	if s.Episodes == nil || len(s.only.Explorations()) == 0 {
		return nil
	}
	all := []string{fmt.Sprint("BROKERFAULT_EXPLORE_BUDGET=", s.Episodes.Budget), fmt.Sprint("BROKERFAULT_EXPLORE_SEED=", s.Episodes.Seed)}
	if len(crashed) > 0 && len(s.sweep.Trials) == 0 {
		const avoid = "BROKERFAULT_EXPLORE_AVOID"
		all = append(all, avoid+"="+strings.TrimPrefix(os.Getenv(avoid)+","+strings.Join(crashed, ","), ","))
	}
	return all
}

// budgets returns the time that the random sequences and episodes of a run may take.
func (s *Suite) budgets() time.Duration {
	total := s.sweep.Budget * time.Duration(len(s.only))
	if s.Episodes != nil {
		total += costs.Budgets * s.Episodes.Budget * time.Duration(len(s.only.Explorations()))
	}
	return total * time.Duration(s.Runs())
}
