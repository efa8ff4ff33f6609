package changes

import (
	"context"
	gobuild "go/build"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

var documentName = regexp.MustCompile(`(?i)\.(md|markdown|rst|adoc)$|^(README|LICENSE|NOTICE|AUTHORS|CHANGELOG)(\.txt)?$`)

// withoutDocuments returns the files that a program or a test may use. A document that is embedded, or that is test data, is
// among them.
func (sc *Scope) withoutDocuments(ctx context.Context, files []string) (kept []string, err error) {
	patterns := map[string][]string{}
	for _, file := range files {
		isDocument := documentName.MatchString(filepath.Base(file)) && !slices.Contains(sc.directoriesOf(file), "testdata")
		// A package embeds only the files below its directory.
		for dir := file; isDocument && dir != buildlist.Repository(sc.Base, sc.Head) && dir != filepath.Dir(dir); {
			dir = filepath.Dir(dir)
			if _, isRead := patterns[dir]; !isRead {
				if patterns[dir], err = sc.embedPatterns(ctx, dir); err != nil {
					return nil, err
				}
			}
			isDocument = !embeds(patterns[dir], dir, file)
		}
		if !isDocument {
			kept = append(kept, file)
		}
	}
	return kept, nil
}

// embedPatterns returns the patterns of the go:embed lines in a directory of the head, whatever the build constraints. If the
// base has others, a Go file has changed too.
func (sc *Scope) embedPatterns(ctx context.Context, dir string) ([]string, error) {
	dir, err := sc.Head.Export(ctx, dir)
	all := gobuild.Default
	all.UseAllFiles = true
	all.CgoEnabled = true
	p, _ := all.ImportDir(dir, 0) // It returns what it has found, also for a directory without a valid package.
	return slices.Concat(p.EmbedPatterns, p.TestEmbedPatterns, p.XTestEmbedPatterns), err
}

// embeds reports whether a pattern of the package in dir matches a file, or one of the file's directories.
func embeds(patterns []string, dir, file string) bool {
	for ; file != dir && pins.Within(file, dir); file = filepath.Dir(file) {
		rel, _ := filepath.Rel(dir, file) // Both paths are absolute.
		matches := func(pattern string) bool {
			isMatch, _ := path.Match(strings.TrimPrefix(pattern, "all:"), filepath.ToSlash(rel)) // The compiler reports an invalid one.
			return isMatch
		}
		if slices.ContainsFunc(patterns, matches) {
			return true
		}
	}
	return false
}
