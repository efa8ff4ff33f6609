package testenv

import (
	"cmp"
	"regexp"
	"strings"
	"testing"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Incident begins a test that reproduces an incident. It calls [New] with a [Case] derived from the test:
//
//	env := testenv.Incident(t, "https://github.com/kedacore/keda/issues/4098", sarama.NewClient)
//
// issue is the URL of the report, or empty. client is any function of the client library or of your wrapper, or a
// [Client] such as a [Program]. The case's name and claim come from the names of the package and the test, and its broker
// from the client library. One optional Case may set the other fields, such as KnownBad, or override the derived ones.
func Incident(t testing.TB, issue string, client any, more ...Case) *Env {
	t.Helper()
	var c Case
	if len(more) > 0 {
		c = more[0]
	}
	if c.Client.Module == "" && !c.Client.none {
		c.Client = clientOf(client)
	}
	words := wordsOf(t.Name())
	c.Name = cmp.Or(c.Name, built.TestPackageName()+"/"+strings.Join(words, "-"))
	c.Claim = cmp.Or(c.Claim, strings.Join(words, " "))
	c.Issue = cmp.Or(c.Issue, issue)
	c.Broker = cmp.Or(c.Broker, c.Client.private().Built().Broker())
	e := New(t, c)
	switch {
	case len(more) > 1:
		e.environmentf(evidence.BadScenario, "Incident takes at most one Case, and got %d", len(more))
	case c.Client.Module == "" && !c.Client.none:
		e.environmentf(evidence.BadScenario,
			"the client of Incident is a %T: pass a function of the library or of your wrapper, such as kgo.NewClient, "+
				`or testenv.Program("NAME")`, client)
	}
	return e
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
