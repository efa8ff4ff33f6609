package scaffold

import (
	"errors"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

// Kind says whose bug a case is about, and selects its skeleton. It is the value of a flag. Empty means Producer.
type Kind string

// The kinds of case. Each has a template of its name in case.tmpl.
const (
	Producer Kind = "producer"
	Consumer Kind = "consumer"
	Broker   Kind = "broker"
)

var kinds = []Kind{Producer, Consumer, Broker}

// Set parses a kind.
func (k *Kind) Set(name string) error {
	if !slices.Contains(kinds, Kind(name)) {
		return errors.New("the kinds are producer, consumer and broker")
	}
	*k = Kind(name)
	return nil
}

func (k *Kind) String() string { return string(*k) }

// Type returns the placeholder of the flag's value in the help.
func (*Kind) Type() string { return "string" }

// redArguments returns the arguments of faultgate that run a case with a bad and a fixed version of its subject. module
// is the path of the case's client library.
func redArguments(kind Kind, name, module string, wrapper Wrapper) string {
	subject := "-client " + module
	if wrapper.Module != "" && !wrapper.IsOwn {
		subject = "-client " + wrapper.Module
	}
	if kind == Broker {
		lib, _ := library.Of(module)
		subject = "-broker " + lib.Broker
	}
	return fmt.Sprintf("run -own -case '^%s$' %s=BAD,FIXED", name, subject)
}
