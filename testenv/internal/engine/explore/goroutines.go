package explore

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// The pprof labels of a client's goroutines. A crash prints them with GODEBUG=tracebacklabels=1, as faultgate sets it.
const (
	episodeLabel = "brokerfault.episode"
	callLabel    = "brokerfault.call"
)

// callOf returns the value of callLabel. Several members can be in the same call, of which only one is stuck.
func callOf(name string, who int) string {
	return strings.TrimSpace(name + " " + schedule.Step{Who: who}.Actor())
}

// profilePause limits the cost of profiles, each of which stops the world.
const profilePause = 1500 * time.Millisecond

// stack is a group of an episode's goroutines that wait at the same place.
type stack struct {
	// call is the one that they run, or that has started them.
	call string
	// functions are those outside the standard library, the innermost first.
	functions []string
	text      string
}

// inCall reports whether the goroutine is one on which the episode has called the client.
func (s stack) inCall() bool { return strings.Contains(s.text, "/explore.(*run).invoke") }

// origin returns the function with which the goroutine began. One that only recovers from panics would be the same for all.
func (s stack) origin() string {
	for _, function := range slices.Backward(s.functions) {
		if !strings.Contains(strings.ToLower(function), "recover") {
			return function
		}
	}
	return "the standard library"
}

// profile has the goroutines of all episodes at one moment.
type profile struct {
	stacks map[int64][]stack
	// running is the result of [monitor.Owner.RunningInstances], without the episodes that have made progress since the
	// previous profile. A client may spin while it waits for another goroutine, which a busy machine prolongs.
	running map[string]string
}

// profiler lets all episodes of the process share goroutine profiles.
var profiler = monitor.Profiler[profile]{Pause: profilePause, Take: func() profile {
	text := monitor.Profile()
	p := profile{parseProfile(text), monitor.Owner(episodeLabel).RunningInstances(text)}
	for episode := range advanced.Range {
		advanced.Delete(episode)
		delete(p.running, strconv.FormatInt(episode.(int64), 10))
	}
	return p
}}

// advanced has the IDs of the episodes that have made progress since the latest profile.
var advanced sync.Map

// stacksOf returns the goroutines that an episode had at some time after the call began.
func stacksOf(episode int64) []stack { return profiler.Next().stacks[episode] }

// moduleFrame matches a function whose package path begins with a domain, and captures it without the path.
var moduleFrame = regexp.MustCompile(`^#\t0x\w+\t+[\w-]+\.[\w.-]+/(?:\S*/)?([^/\s]+)\+0x`)

func parseProfile(profile string) map[int64][]stack {
	stacks := map[int64][]stack{}
	for text := range strings.SplitSeq(profile, "\n\n") {
		if episode, err := strconv.ParseInt(label(text, episodeLabel), 10, 64); err == nil {
			stacks[episode] = append(stacks[episode], parseStack(text))
		}
	}
	return stacks
}

func parseStack(text string) stack {
	s := stack{call: label(text, callLabel), text: text}
	for line := range strings.Lines(text) {
		if m := moduleFrame.FindStringSubmatch(line); m != nil {
			s.functions = append(s.functions, m[1])
		}
	}
	return s
}

func label(text, key string) string {
	_, rest, _ := strings.Cut(text, `"`+key+`":"`)
	value, _, _ := strings.Cut(rest, `"`)
	return value
}
