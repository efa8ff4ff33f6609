package results

import (
	"maps"
	"path"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// maxCrashedEpisodes limits the restarts of an exploration, each of which costs a cluster.
const maxCrashedEpisodes = 4

// episodeOf returns the test that a crash of t counts against. That of an exploration is a new one for the schedule of
// the crashed goroutine: the schedule is then compared like any that has failed, and the exploration runs again.
func (c *Collector) episodeOf(t *test, plan string) *test {
	k := key{t.pkg, path.Dir(t.name) + "/" + plan}
	earlier := seq.Count(c.order, func(other *test) bool { return other.crash != nil && path.Dir(other.attrs["case"]) == t.attrs["case"] })
	if _, err := schedule.Parse(plan); err != nil || t.kind() != evidence.ExplorationCase || c.tests[k] != nil || earlier >= maxCrashedEpisodes {
		return t
	}
	episode := c.test(k)
	episode.attrs, episode.artifacts = maps.Clone(t.attrs), t.artifacts
	episode.attrs["case"] += "/" + plan
	episode.attrs[evidence.KindAttr] = string(evidence.TrialCase)
	episode.attrs["claim"] = "the client survives the episode " + plan
	delete(episode.attrs, "replay")
	return episode
}

// CrashedSchedules returns the schedules that have crashed the process of a package.
func (c *Collector) CrashedSchedules(pkg string) (plans []string) {
	for _, t := range c.order {
		plan := path.Base(t.attrs["case"])
		if t.pkg == pkg && t.crash != nil && t.kind() == evidence.TrialCase && schedule.IsNamed(plan) {
			plans = append(plans, plan)
		}
	}
	return plans
}
