package testenv

import (
	"cmp"
	"regexp"
	"strings"
	"testing"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Begin begins a case, which is a test with a fault:
//
//	env := testenv.Begin(t)
//
// The case's name comes from the names of the package and the test. What is under test follows from what the case runs: the program
// of [Env.RunProgram], or for Go code the client library that the package imports. One optional [Case] may set further fields, such
// as Shares or KnownBad, or override the derived ones.
func Begin(t testing.TB, more ...Case) *Env {
	t.Helper()
	return derive(t, "Begin", "", Client{Module: built.TestPackage(), inferred: true}, more)
}

// Incident is like [Begin] for a case that has a report, and names its client:
//
//	env := testenv.Incident(t, "https://github.com/kedacore/keda/issues/4098", sarama.NewClient)
//
// issue is the URL of the report, or empty. client is any function of the client library or of your wrapper, which is never called,
// or a [Client] such as a [Program].
func Incident(t testing.TB, issue string, client any, more ...Case) *Env {
	t.Helper()
	e := derive(t, "Incident", issue, clientOf(client), more)
	if e.c.Client.Module == "" && !e.c.Client.IsNone {
		e.environmentf(evidence.BadScenario,
			"the client of Incident is a %T: pass a function of the library or of your wrapper, such as kgo.NewClient, "+
				`or testenv.Program("NAME")`, client)
	}
	return e
}

// derive calls [New] with a case whose empty fields follow from the test.
func derive(t testing.TB, caller, issue string, client Client, more []Case) *Env {
	t.Helper()
	var c Case
	if len(more) > 0 {
		c = more[0]
	}
	if c.Client.Module == "" && !c.Client.none {
		c.Client = client
	}
	words := wordsOf(t.Name())
	c.Name = cmp.Or(c.Name, built.TestPackageName()+"/"+strings.Join(words, "-"))
	c.Claim = cmp.Or(c.Claim, strings.Join(words, " "))
	c.Issue = cmp.Or(c.Issue, issue)
	if !c.Client.inferred {
		c.Broker = cmp.Or(c.Broker, c.Client.private().Built().Broker())
	}
	e := New(t, c)
	if len(more) > 1 {
		e.environmentf(evidence.BadScenario, "%s takes at most one Case, and got %d", caller, len(more))
	}
	return e
}

// noteFunction tells a case of [Begin] that the code under test runs in the test binary.
func (e *Env) noteFunction() {
	e.t.Helper()
	broker := e.c.Broker
	if started := e.leases.All(); broker == "" && len(started) > 0 {
		broker = started[0].Plan().Name
	}
	if e.c.NoteFunction(broker) {
		e.record.ReportTested()
		e.record.ReportClient()
	}
}

// noteProgram tells a case of [Begin] that the code under test is a program.
func (e *Env) noteProgram(name string) {
	if e.c.NoteProgram(name) {
		e.record.ReportTested()
	}
}

func clientOf(symbol any) Client {
	if client, is := symbol.(Client); is {
		return client
	}
	return Client{Module: built.Find("", symbol).Module(), Symbol: symbol}
}

// wordStart matches where a word begins within a name in camel case, also after an abbreviation.
var wordStart = regexp.MustCompile(`([\p{Ll}\d])(\p{Lu})|(\p{Lu})(\p{Lu}\p{Ll}{2})`)

var word = regexp.MustCompile(`[\p{L}\d]+`)

func wordsOf(test string) []string {
	name := cmp.Or(strings.TrimPrefix(test, "Test"), test)
	for wordStart.MatchString(name) {
		name = wordStart.ReplaceAllString(name, "$1$3 $2$4")
	}
	return word.FindAllString(strings.ToLower(name), -1)
}
