package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// documents are README.md, CONTRIBUTING.md and the pages of docs.
func documents(t *testing.T) []string {
	t.Helper()
	all := []string{root + "README.md", root + "CONTRIBUTING.md"}
	for _, pattern := range []string{"docs/*.md", "docs/reference/*.md", "docs/reference/findings/*.md"} {
		pages, err := filepath.Glob(root + pattern)
		require.NoError(t, err)
		all = append(all, pages...)
	}
	return all
}

// called matches a faultgate command and its arguments in a document.
var called = regexp.MustCompile("(?:faultgate(?:@\\S+)?|\\$gate) ([a-z]+)([^`|\n]*)")

// named matches a standalone flag: "`-record FILE`".
var named = regexp.MustCompile("`(-[a-z]+)")

// folded matches a workflow's continuation line that starts with a flag.
var folded = regexp.MustCompile(`\n +-([a-z])`)

func TestFlagsInTheDocumentsAreThoseOfTheCommands(t *testing.T) {
	workflows, err := filepath.Glob(root + ".github/workflows/*.yml")
	require.NoError(t, err)
	seen := 0
	for _, file := range append(workflows, documents(t)...) {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for line := range strings.Lines(folded.ReplaceAllString(string(text), " -$1")) {
			for _, call := range called.FindAllStringSubmatch(line, -1) {
				words := strings.Fields(call[2])
				if end := slices.Index(words, "--"); end >= 0 {
					words = words[:end]
				}
				if strings.HasPrefix(line, "| `faultgate ") { // a row of a table is about one command
					for _, flag := range named.FindAllStringSubmatch(line, -1) {
						words = append(words, flag[1])
					}
				}
				c, _, err := newRoot().Find([]string{call[1]})
				if err != nil {
					assert.NotContains(t, call[2], " -", "%s: %s", file, line)
					continue // prose
				}
				c.InitDefaultHelpFlag()
				for _, word := range words {
					if name, is := strings.CutPrefix(word, "-"); is {
						name, _, _ = strings.Cut(strings.TrimPrefix(name, "-"), "=")
						flag := c.Flags().Lookup(name)
						if len(name) == 1 {
							flag = c.Flags().ShorthandLookup(name)
						}
						assert.NotNil(t, flag, "%s: %s takes no -%s: %s", file, call[1], name, line)
						seen++
					}
				}
			}
		}
	}
	require.Greater(t, seen, 30)
}

func TestUsageEndsWithWhatGoesToGoTest(t *testing.T) {
	for _, c := range newRoot().Commands() {
		if strings.Contains(c.UseLine(), "go test flags") {
			assert.True(t, strings.HasSuffix(c.UseLine(), "[flags] [-- go test flags]"), c.UseLine())
		}
	}
}

var (
	fenced  = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	linked  = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ +(.+)$`)
	// unslugged matches the characters that GitHub omits from a heading's anchor.
	unslugged = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

func TestLinksBetweenTheDocumentsLeadSomewhere(t *testing.T) {
	seen := 0
	anchorsOf := map[string][]string{}
	for _, file := range documents(t) {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, link := range linked.FindAllStringSubmatch(fenced.ReplaceAllString(string(text), ""), -1) {
			if strings.Contains(link[1], "://") {
				continue
			}
			seen++
			target, anchor, _ := strings.Cut(link[1], "#")
			path := file
			if target != "" {
				path = filepath.Join(filepath.Dir(file), target)
			}
			if _, err := os.Stat(path); err != nil {
				t.Errorf("%s: %s: %v", file, link[0], err)
			} else if anchor != "" {
				if anchorsOf[path] == nil {
					anchorsOf[path] = anchors(t, path)
				}
				assert.Contains(t, anchorsOf[path], anchor, "%s: %s", file, link[0])
			}
		}
	}
	require.Greater(t, seen, 20)
}

func TestPagesThatTheOutputNamesAreThere(t *testing.T) {
	for _, link := range []string{
		"conformance.md#client-settings", "service.md#what-is-checked",
		"reference/benchmark.md", "reference/cases.md", "reference/checks.md", "reference/claims.md",
		"reference/clients.md", "reference/commands.md", "reference/error-codes.md", "reference/settings.md",
		"reference/audit.md", "reference/brokers.md", "reference/ci.md", "reference/episodes.md", "reference/findings.md",
		"reference/performance.md", "reference/up.md", "reference/suites.md",
		"conformance.md", "service.md", "tutorial.md", "writing-cases.md",
	} {
		page, anchor, _ := strings.Cut(link, "#")
		if all := anchors(t, root+"docs/"+page); anchor != "" {
			assert.Contains(t, all, anchor, page)
		}
	}
}

// anchors returns the anchors of a page's headings.
func anchors(t *testing.T, page string) []string {
	t.Helper()
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	var all []string
	for _, h := range heading.FindAllStringSubmatch(fenced.ReplaceAllString(string(text), ""), -1) {
		all = append(all, strings.ReplaceAll(unslugged.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-"))
	}
	return all
}

// exported matches a testenv identifier in a document, such as testenv.Case or env.Inject. declared matches the
// declaration of an exported identifier, except for struct fields.
var (
	exported = regexp.MustCompile(`\b(?:testenv|env)\.([A-Z]\w+)`)
	declared = regexp.MustCompile(`(?m)^(?:func (?:\([^)]*\) )?|type |var |const )([A-Z]\w+)|^\t([A-Z]\w+) +(?:\w+ +)?= `)
)

func TestNamesOfTestenvInTheDocumentsAreThere(t *testing.T) {
	sources, err := filepath.Glob(root + "testenv/*.go")
	require.NoError(t, err)
	there := map[string]bool{}
	for _, file := range sources {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, name := range declared.FindAllStringSubmatch(string(text), -1) {
			there[name[1]+name[2]] = true
		}
	}
	for _, file := range documents(t) {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, name := range exported.FindAllStringSubmatch(string(text), -1) {
			assert.True(t, there[name[1]], "%s: %s", file, name[0])
		}
	}
}

// reasonKind matches the declaration of a reason kind.
var reasonKind = regexp.MustCompile(`ReasonKind = "([^"]+)"`)

func TestKindsOfReasonsAreInTheDocuments(t *testing.T) {
	source, err := os.ReadFile(root + "testenv/internal/verdict/evidence/verdict.go")
	require.NoError(t, err)
	page, err := os.ReadFile(root + "docs/reference/results.md")
	require.NoError(t, err)
	kinds := reasonKind.FindAllStringSubmatch(string(source), -1)
	require.Greater(t, len(kinds), 10)
	for _, kind := range kinds {
		assert.Contains(t, string(page), "`"+kind[1]+"`")
	}
}

// located matches a repository file or directory named in a document.
var located = regexp.MustCompile("`((?:testenv|docs)/[\\w./-]+)`")

func TestFilesNamedInTheDocumentsAreThere(t *testing.T) {
	seen := 0
	for _, file := range documents(t) {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, name := range located.FindAllStringSubmatch(string(text), -1) {
			if _, err := os.Stat(root + name[1]); err != nil {
				t.Errorf("%s: %s: %v", file, name[0], err)
			}
			seen++
		}
	}
	require.Greater(t, seen, 10)
}

// manual has the pages that a new user reads. Everything else is for look-up.
var manual = []string{
	"README.md", "docs/tutorial.md", "docs/running.md", "docs/writing-cases.md", "docs/conformance.md",
	"docs/service.md", "docs/existing-tests.md", "docs/upgrades.md", "docs/failures.md",
}

func TestTablesInTheManualFit(t *testing.T) {
	for _, page := range manual {
		assertFits(t, strings.Join(regexp.MustCompile(`(?m)^[┌│].*$`).FindAllString(readPage(t, page), -1), "\n"))
	}
}

func TestIndexHasEachPageOfTheReference(t *testing.T) {
	pages, err := filepath.Glob(root + "docs/reference/*.md")
	require.NoError(t, err)
	index := readPage(t, "docs/reference/README.md")
	for _, file := range pages {
		name := filepath.Base(file)
		assert.True(t, name == "README.md" || strings.Contains(index, "]("+name+")"), "add %s to docs/reference/README.md", name)
	}
}

func TestIndexHasEachPageOfTheManual(t *testing.T) {
	pages, err := filepath.Glob(root + "docs/*.md")
	require.NoError(t, err)
	index := readPage(t, "README.md")
	for _, file := range pages {
		assert.Contains(t, index, "](docs/"+filepath.Base(file)+")")
	}
}

func readPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(root + page)
	require.NoError(t, err)
	return string(text)
}
