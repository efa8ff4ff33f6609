package explore

import (
	"context"
	"fmt"
	"path"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// The pprof labels of a client's goroutines. A crash prints them with GODEBUG=tracebacklabels=1, which faultgate sets.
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

// functionsOf returns the functions of a stack outside the standard library, without their packages' paths.
func functionsOf(s monitor.Stack) []string {
	return append(seq.Map(s.Functions(), path.Base), "the standard library")
}

// originOf returns a goroutine's entry function. It skips panic-recovery wrappers, which all goroutines would share.
func originOf(s monitor.Stack) string {
	functions := slices.DeleteFunc(functionsOf(s), func(f string) bool { return strings.Contains(strings.ToLower(f), "recover") })
	return functions[max(0, len(functions)-2)]
}

// profile has the goroutines of all episodes at one moment.
type profile struct {
	stacks map[int64][]monitor.Stack
	// running has a running goroutine of each episode that has made no progress since the previous profile. A client may spin
	// while it waits for another goroutine, which a busy machine prolongs.
	running map[string]monitor.Stack
}

// profiler lets all episodes of the process share goroutine profiles.
var profiler = monitor.Profiler[profile]{Pause: profilePause, Take: func() profile {
	p := profile{map[int64][]monitor.Stack{}, map[string]monitor.Stack{}}
	for _, s := range monitor.Owner(episodeLabel).Stacks(monitor.Profile()) {
		p.stacks[s.Instance] = append(p.stacks[s.Instance], s)
		if s.Runs() {
			p.running[fmt.Sprint(s.Instance)] = s
		}
	}
	for episode := range advanced.Range {
		advanced.Delete(episode)
		delete(p.running, fmt.Sprint(episode))
	}
	return p
}}

// advanced has the IDs of the episodes that have made progress since the latest profile.
var advanced sync.Map

// stacksOf returns an episode's goroutines from a profile that is taken after stacksOf is called.
func stacksOf(episode int64) []monitor.Stack { return profiler.Next().stacks[episode] }

// crashOnBusyLoop ends the process as a panic of the looping goroutine would. Nothing else stops that goroutine, which
// starves the other episodes until their clients seem to stall. It scores episodes, not functions, because the goroutines
// of a loop may take turns.
func crashOnBusyLoop(ctx context.Context) {
	var loops check.Loops
	var running map[string]monitor.Stack
	for len(loops.Found()) == 0 {
		running = profiler.Next().running
		if ctx.Err() != nil {
			return
		}
		places := map[string]string{}
		for episode, s := range running {
			places[episode] = s.Function
		}
		loops.Add(history.Profile{Running: places})
	}
	s := running[loops.Found()[0]]
	plan := s.Label(schedule.Label)
	labels := pprof.Labels(panicking.TestLabel, s.Label(panicking.TestLabel), schedule.Label, plan)
	pprof.SetGoroutineLabels(pprof.WithLabels(ctx, labels))
	_, frames, _ := strings.Cut(s.Text, "}\n") // they follow the labels
	panic(fmt.Sprintf("%s %s\nschedule: %s\n%s", panicking.BusyLoop, functionsOf(s)[0], plan, frames))
}

// checkReleased waits for the goroutines and the connections of a closed client to end.
func (r *run) checkReleased(p episode.Promises) {
	r.releaseSlot()
	if !p.Releases || r.firstUse || r.broken() {
		return
	}
	sampler := monitor.Sampler{History: r.history}
	var left []monitor.Stack
	var goroutines, connections check.Result
	retained := func(s monitor.Stack) bool {
		return slices.ContainsFunc(p.Retains, func(text string) bool { return strings.Contains(s.Text, text) })
	}
	if r.await(func() bool {
		left = slices.DeleteFunc(slices.Clone(stacksOf(r.id)), retained)
		census := history.Census{IsClosed: true, Left: seq.Map(left, leftoverOf)}
		if len(p.Retains) == 0 {
			census.Held = history.Counts{history.Connections: r.paths.openConnections()}
		}
		sampler.AddCensus(census)
		goroutines = check.Apply(r.history, check.GoroutinesReleased)
		connections = check.Apply(r.history, check.ConnectionsReleased)
		return goroutines.Err() == nil && connections.Err() == nil
	}) {
		r.released = len(p.Retains) == 0
		return
	}
	if goroutines.Err() != nil {
		r.keepStacks(left)
		origins := slices.Compact(slices.Sorted(slices.Values(seq.Map(left, originOf))))
		detail := strings.Join(origins, ", ")
		if r.constructorFailed.Load() {
			detail += "; a constructor has failed, and must leave none either"
		}
		cause := "a goroutine of " + origins[0] + " outlives Close"
		r.fail(failure{check: check.GoroutinesReleased, cause: cause, detail: detail, result: &goroutines})
	} else if connections.Err() != nil {
		r.fail(failure{check: check.ConnectionsReleased, cause: "a connection outlives Close", result: &connections})
	}
}

// leftoverOf describes goroutines of an episode that follows the library's first use.
func leftoverOf(s monitor.Stack) history.Leftover {
	return history.Leftover{Function: s.Function, Origin: originOf(s), Client: s.Instance, Count: s.Count, FollowsFirstUse: true}
}
