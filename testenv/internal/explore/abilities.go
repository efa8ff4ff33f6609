package explore

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/costs"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// silentEpisodes without a request show that a value of a setting rules it out.
const silentEpisodes = 4

// abilities is what the episodes of one kind have shown of a client: its settings, its calls and its requests.
type abilities struct {
	mu sync.Mutex
	// settings has the values of those that the client has asked for.
	settings map[string][]string
	// offered says for each optional call whether any episode has had it.
	offered map[string]bool
	// played counts the episodes with each value, and highest has their highest costs, which count their requests.
	played  map[schedule.Setting]int
	highest map[schedule.Setting]costs.Costs
}

func newAbilities() *abilities {
	return &abilities{settings: map[string][]string{}, offered: map[string]bool{}, played: map[schedule.Setting]int{}, highest: map[schedule.Setting]costs.Costs{}}
}

func (a *abilities) generator(requests []Request) generator {
	a.mu.Lock()
	defer a.mu.Unlock()
	g := generator{requests: requests, settings: maps.Clone(a.settings), sent: map[schedule.Setting]costs.Costs{}}
	for _, action := range slices.Sorted(maps.Keys(a.offered)) {
		if !a.offered[action] {
			g.missing = append(g.missing, action)
		} else if strings.HasPrefix(action, otherCall) {
			g.others = append(g.others, action)
		}
	}
	for set, n := range a.played {
		if n >= silentEpisodes {
			g.sent[set] = a.highest[set]
		}
	}
	return g
}

func (a *abilities) addSetting(name string, values []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.settings[name] = values
}

var notLetters = regexp.MustCompile(`[^a-z]+`)

// addCalls takes a client's further calls, and whether it has each optional one. It returns the former by their actions.
func (a *abilities) addCalls(named episode.Calls, optional map[string]bool) episode.Calls {
	a.mu.Lock()
	defer a.mu.Unlock()
	for action, has := range optional {
		a.offered[action] = a.offered[action] || has
	}
	byAction := episode.Calls{}
	for name, call := range named {
		action := otherCall + notLetters.ReplaceAllString(strings.ToLower(name), "-")
		byAction[action], a.offered[action] = call, true
	}
	return byAction
}

// addEpisode takes the value of each setting that an episode has asked for, and its costs.
func (a *abilities) addEpisode(chosen map[string]string, c costs.Costs) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for name, value := range chosen {
		set := schedule.Setting{Name: name, Value: value}
		a.played[set]++
		a.highest[set] = c.Max(a.highest[set])
	}
}

// Each round of a discovery plays this many episodes.
const discoveryRounds, discoveryEpisodes = 6, 24

// discover returns what the client has, after it has looked for the settings and calls of a schedule. A client may have
// some only with other settings, and a schedule that has not been reduced names them nevertheless.
func (s *session) discover(plan schedule.Schedule) generator {
	for round := uint64(0); ; round++ {
		d := draft{generator: s.generator(plan.Kind)}
		unknown := slices.ContainsFunc(plan.Settings, func(set schedule.Setting) bool { return d.settings[set.Name] == nil }) ||
			slices.ContainsFunc(plan.Steps, d.lacksOther)
		if !unknown || len(d.settings) == 0 || round == discoveryRounds {
			return d.generator
		}
		var plans []schedule.Schedule
		for i := range uint64(discoveryEpisodes) {
			plans = append(plans, schedule.Schedule{Kind: plan.Kind, Settings: d.drawSettings(round*discoveryEpisodes+i, 2)})
		}
		s.playAll(plans, limits{until: s.ctx, patience: shrinkPatience, firstUse: true})
	}
}

// lacksOther reports whether a step is a further call that no episode has had.
func (g generator) lacksOther(step schedule.Step) bool {
	return strings.HasPrefix(step.Action, otherCall) && !slices.Contains(g.others, step.Action)
}

// alternatives returns the values with which the client sends a request, if the one that is set rules it out. A fault of
// TxnOffsetCommit is wasted on a consumer without transactions, and one of Heartbeat on a consumer without a group.
func (g generator) alternatives(request string, set schedule.Setting) []string {
	silent := func(value string) bool {
		return g.sent[schedule.Setting{Name: set.Name, Value: value}][request+costs.Requests] == 0
	}
	if g.sent[set] == nil || !silent(set.Value) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(g.settings[set.Name]), silent)
}
