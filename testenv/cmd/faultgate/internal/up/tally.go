package up

import (
	"errors"
	"fmt"
	"strings"
)

// Tally holds the results of one fault of a [Schedule].
type Tally struct {
	Fault Request
	// Injected counts how often the fault took effect, and Hit how often it affected a client.
	Injected, Hit int
	// Effects says what the fault did to a client the last time it affected one. Each entry completes the phrase "a
	// client ...".
	Effects []string
	// Missed is the error of the latest attempt without effect, or nil.
	Missed error
	// misses counts the failed attempts since the fault last took effect.
	misses int
}

func (t *Tally) add(effects []string) {
	t.misses = 0
	t.Injected++
	if len(effects) > 0 {
		t.Hit++
		t.Effects = effects
	}
}

func (t *Tally) String() string {
	switch {
	case t.Hit > 0:
		return fmt.Sprintf("%s: %d injected, %d hit; a client %s", t.Fault, t.Injected, t.Hit, strings.Join(t.Effects, ", and "))
	case t.Injected > 0:
		return fmt.Sprintf("%s: %d injected, but none hit a client", t.Fault, t.Injected)
	case t.Missed != nil:
		return t.Missed.Error()
	}
	return fmt.Sprintf("%s: the command ended before it took effect", t.Fault)
}

// Summary returns the lines that explain a run with faults and its exit code, after a run without faults has passed.
func Summary(code int, tallies []Tally, without, with Stored) (lines []string) {
	injected, hit := 0, 0
	var untested []string
	for _, t := range tallies {
		injected += t.Injected
		hit += t.Hit
		lines = append(lines, t.String())
		if t.Hit == 0 {
			untested = append(untested, t.Fault.String())
		}
	}
	isAttached := errors.Is(with.Err, errAttached)
	if isAttached {
		lines = append(lines, "stored records are not counted: "+errAttached.Error())
	} else {
		lines = append(lines, "run 1 stored "+without.String(), "run 2 stored "+with.String())
	}
	unchecked := "; faultgate did not check for loss"
	if without.Err == nil && with.Err == nil && with.Records != without.Records {
		unchecked += fmt.Sprintf(", and the stored records went from %d to %d", without.Records, with.Records)
	}
	switch {
	case code == 0 && hit > 0 && len(untested) > 0:
		const partly = "the command passes, but not every fault hit a client: the run says nothing about "
		return append(lines, partly+strings.Join(untested, ", ")+unchecked)
	case code == 0 && hit > 0:
		return append(lines, "the command passes with faults too"+unchecked)
	case code == 0:
		return append(lines, "no fault hit a client, so the command's pass says nothing about faults")
	case injected > 0 && isAttached:
		return append(lines, fmt.Sprintf("the second run exited with %d, because of the faults or of what run 1 has left on the broker; "+
			"to tell which, run the command again without -fault", code))
	case hit > 0:
		return append(lines, fmt.Sprintf("the command fails only with faults: it exited with %d", code))
	case injected > 0: // The links may miss a dial that is refused or times out.
		return append(lines, fmt.Sprintf("the command fails only with faults: it exited with %d; no fault hit a connection, "+
			"so either a client could not connect, or the command is flaky", code))
	}
	return append(lines, fmt.Sprintf("no fault hit a client, but the second run exited with %d: "+
		"the command is flaky, or cannot run twice", code))
}
