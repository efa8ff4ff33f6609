package testenv

import (
	"context"
	"errors"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
)

// frameFault is a fault of single frames on a broker's links.
type frameFault struct {
	// name is what is wrong while it lasts.
	name  string
	rules *framing.Rules
	// match says which frames, or why there can be none.
	match func(context.Context) (framing.Match, error)
	// become says what the action makes of them: "dropped".
	become string
	action framing.Action
	// suffix is that of the cluster.
	suffix string
}

func (f frameFault) fault() Fault {
	var rule *framing.Rule
	return Fault{
		ofLinks: true,
		Name:    f.name + f.suffix,
		effect: func() string {
			if rule == nil || rule.Acted() == 0 {
				return ""
			}
			return "had " + plural(rule.Acted(), "frame") + " " + f.become
		},
		Apply: func(ctx context.Context) error {
			match, err := f.match(ctx)
			if err != nil {
				return err
			}
			rule = f.rules.Add(match, f.action)
			return nil
		},
		Bites: func(context.Context) error {
			if rule.Acted() == 0 {
				return framing.Missed{Matched: rule.Matched(), Become: f.become}
			}
			return nil
		},
		Heal: func(context.Context) error {
			if rule != nil { // it is not, if it could not be applied
				rule.Remove()
			}
			return nil
		},
	}
}

// frameName returns the name of a fault of frames, of which nth is one, or zero for all.
func frameName(frames fmt.Stringer, nth int, become string) string {
	if nth > 0 {
		return frames.String() + " is " + become
	}
	return frames.String() + " are " + become
}

// errFramesInTLS is why a frame cannot be found. spec is the field that asks for TLS.
func errFramesInTLS(spec string) error {
	return errors.New("clients use TLS, in which frames cannot be told apart: leave it out of " + spec + "; logins can stay")
}
