package main

import (
	"os"
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

func TestUpgradeOfAnotherModuleIsAnsweredWithoutABuild(t *testing.T) {
	cases(t)
	const other, companion, added = "example.com/kafka-other", "example.com/client/kafka-admin", "example.com/pulsar-added"
	publish(t, added, "v1.0.0", "", map[string]string{"added.go": "package added\n"})
	for file, version := range map[string]string{"before.mod": "v1.0.0", "after.mod": "v1.1.0"} {
		publish(t, other, version, "", map[string]string{"other.go": "package other\n"})
		publish(t, companion, version, "", map[string]string{"admin.go": "package admin\n"})
		text := "module example.com/pulsarcases\n\ngo 1.26\n\nrequire example.com/client v1.2.0\nrequire " + other + " " + version +
			"\nrequire " + companion + " " + version + "\n"
		if file == "after.mod" {
			text += "\nrequire " + added + " v1.0.0 // indirect\n"
		}
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	out, words := says(t, results.ExitEnvironment, "compare", "-base", "before.mod", "-head", "after.mod", "-markdown", "out.md", "-html", "out.html", "-junit", "out.xml")
	files := filesOf(t, ".")
	for _, result := range []string{out, files["out.md"], files["out.html"], files["out.xml"]} {
		require.Contains(t, result, other)
		require.Contains(t, result, added)
		require.NotContains(t, result, "allow:")
	}
	require.NotContains(t, words, "build the tests")

	const ignore = "-ignore=example.com/kafka-*," + added
	out, words = says(t, results.ExitOK, "compare", "-base", "before.mod", "-head", "after.mod", ignore, "-markdown", "out.md", "-html", "out.html")
	require.Contains(t, out, "allow: both have the same versions of the clients under test: example.com/client v1.2.0")
	files = filesOf(t, ".")
	for _, result := range []string{words, files["out.md"], files["out.html"]} {
		require.Contains(t, result, other+" is not compared (v1.0.0, v1.1.0)")
		require.Contains(t, result, added+" is not compared (none, v1.0.0)")
		require.Contains(t, result, companion+" is not compared")
	}
	require.NotContains(t, words, "build the tests")

	for file, version := range map[string]string{"before.mod": "v1.0.0", "after.mod": "v1.1.0"} {
		require.NoError(t, os.WriteFile("only-"+file, []byte("module x\n\ngo 1.26\n\nrequire "+other+" "+version+"\n"), 0o600))
	}
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "only-before.mod", "-head", "only-after.mod").Untested, 1, "where nothing else is compared")
	require.Len(t, decision(t, results.ExitOK, "-base", "only-before.mod", "-head", "only-after.mod", ignore).Notes, 1)
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "old.mod", "-head", "before.mod").Untested, 1, "beside a client that passes")
	_, words = says(t, results.ExitNothingRan, "compare", "-base", "before.mod", "-head", "after.mod", ignore, "-case", "cases/nosuch")
	require.Contains(t, words, "build the tests", "only the cases tell whether one has that name")
}

func TestUnreadableModFileIsReportedBeforeAnythingIsBuilt(t *testing.T) {
	cases(t)
	require.NoError(t, os.WriteFile("missing.mod", []byte("module x\n\ngo 1.26\n\nrequire example.com/client v1.99.0\n"), 0o600))
	_, words := says(t, results.ExitEnvironment, "compare", "-base", "go.mod", "-head", "missing.mod")
	require.Contains(t, words, "v1.99.0")
	require.NotContains(t, words, "build the tests")
}

func TestForkThatStaysIsAllowed(t *testing.T) {
	cases(t)
	publish(t, "example.com/fork", "v1.0.0", "", map[string]string{"client.go": "package client\n"})
	publish(t, "example.com/fork", "v1.1.0", "", map[string]string{"client.go": "package client\n"})
	for file, version := range map[string]string{"old.mod": "v1.0.0", "same.mod": "v1.0.0", "new.mod": "v1.1.0"} {
		text := "module example.com/pulsarcases\n\ngo 1.26\n\nrequire example.com/client v1.2.0\n\nreplace example.com/client => example.com/fork " + version + "\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	out, words := says(t, results.ExitOK, "compare", "-base", "old.mod", "-head", "same.mod")
	require.Contains(t, out, "allow: both have the same versions of the clients under test: example.com/client example.com/fork@v1.0.0")
	require.NotContains(t, words, "build the tests")
	result := decision(t, results.ExitEnvironment, "-base", "old.mod", "-head", "new.mod")
	require.Contains(t, result.Untested[0].Reason, "undefined: client.Version", "a fork that changes is built")
}

// What the source does not name would be allowed without a run.
func TestSourceNamesTheClientsOfAllCases(t *testing.T) {
	clients := catalogue(t).Clients()
	s := suite.Suite{Dir: root, Packages: []string{"./..."}}
	inSource, parts := s.ClientsInSource(t.Context())
	require.Equal(t, clients, inSource)
	require.Equal(t, []string{"github.com/twmb/franz-go/pkg/kmsg"}, parts["github.com/twmb/franz-go"])
}

// Only packages that are named after a client's broker are built for it.
func TestCasesOfALibraryAreInPackagesNamedAfterItsBroker(t *testing.T) {
	for _, e := range catalogue(t) {
		if e.Client != "" {
			lib, known := library.Of(e.Client)
			require.True(t, known, e.Case)
			require.Regexp(t, "^"+lib.Broker, path.Base(e.Package), e.Case)
		}
	}
}
