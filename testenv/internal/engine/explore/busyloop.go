package explore

import (
	"context"
	"fmt"
	"runtime/pprof"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// findBusyLoop returns a stack in text form of an episode that has been running in many profiles, or "" once ctx ends.
// It scores episodes, not functions, because the goroutines of a loop may take turns.
func findBusyLoop(ctx context.Context) string {
	var loops monitor.BusyLoops
	for ctx.Err() == nil {
		running := profiler.Next().running
		loops.Sample(running)
		for episode, text := range running {
			if loops.Has(episode) && ctx.Err() == nil {
				return text
			}
		}
	}
	return ""
}

// crashOnBusyLoop ends the process as a panic of the looping goroutine would. Nothing else stops that goroutine, which
// starves the other episodes until their clients seem to stall.
func crashOnBusyLoop(ctx context.Context) {
	text := findBusyLoop(ctx)
	if text == "" {
		return
	}
	plan, functions := label(text, schedule.Label), append(parseStack(text).functions, "the standard library")
	pprof.SetGoroutineLabels(pprof.WithLabels(ctx, pprof.Labels(panicking.TestLabel, label(text, panicking.TestLabel), schedule.Label, plan)))
	_, frames, _ := strings.Cut(text, "}\n") // they follow the labels
	panic(fmt.Sprintf("%s %s\nschedule: %s\n%s", panicking.BusyLoop, functions[0], plan, frames))
}
