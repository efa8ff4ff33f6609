package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// paraphrases maps the standard terms to wording that is never right. Ambiguous words, such as
// "answer" and "refuse", are left to review.
var paraphrases = map[string]string{
	"workaround":                   `what helps`,
	"CPU":                          `processors?`,
	"drop":                         `swallow\w*`,
	"fix":                          `mend(s|ed)?`,
	"flaky, or sometimes":          `at times`,
	"authentication":               `logins?`,
	"permanently":                  `for good`,
	"quorum":                       `majority of controllers`,
	"is active":                    `(lies?|lay) on (a|the) broker`,
	"dedicated broker":             `brokers? of (its|their) own`,
	"resume":                       `(go|goes|sends|reads) on[,.;]`,
	"immediately, or concurrently": `at once`,
}

// literal matches code and link targets, which may have released names.
var literal = regexp.MustCompile("`[^`\n]*`|\\]\\([^)]*\\)")

func TestDocsAndHelpUseStandardTerms(t *testing.T) {
	texts := map[string]string{}
	for _, file := range append(documents(t), root+"testenv/doc.go") {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		texts[strings.TrimPrefix(file, root)] = literal.ReplaceAllString(fenced.ReplaceAllString(string(text), ""), "")
	}
	for _, c := range newRoot().Commands() {
		texts["faultgate help "+c.Name()] = c.Short + "\n" + c.Long + "\n" + c.UsageString()
	}
	for term, paraphrase := range paraphrases {
		pattern := regexp.MustCompile(`(?i)\s(` + paraphrase + `)[^\w-]`)
		for name, text := range texts {
			if m := pattern.FindStringSubmatch(text); m != nil {
				t.Errorf("%s: replace %q with: %s", name, m[1], term)
			}
		}
	}
}
