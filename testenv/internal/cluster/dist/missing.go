package dist

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// ErrNotThere matches the error of a version that Maven's repositories lack, wholly or in part, so a retry is useless.
var ErrNotThere = errors.New("the version is not in Maven's repositories")

type notThereError string

func (e notThereError) Error() string { return string(e) }

func (notThereError) Is(target error) bool { return target == ErrNotThere }

// artifactName is Maven's GROUP:ARTIFACT:TYPE[:CLASSIFIER]:VERSION.
const artifactName = `([\w.-]+):([\w.-]+):[\w.-]+(?::[\w.-]+)?:(\d[\w.+-]*)`

var (
	anyArtifact = regexp.MustCompile(artifactName)
	// notFound matches Maven's statements that no repository has an artifact. The last two report a cached failure.
	notFound = regexp.MustCompile(`Could not find artifact \S+|Failure to find \S+|\S+ was not found in`)
	// unresolved matches the list of all missing artifacts. Maven gives the reason only for one of them.
	unresolved = regexp.MustCompile(`The following artifacts could not be resolved: .*?: `)
	// notTransferred captures the artifact, and then the ID of a repository that failed to respond with it.
	notTransferred = regexp.MustCompile(`Could not transfer artifact ` + artifactName + ` from/to (\S+) `)
)

// missingError returns what Maven's output says is missing from its repositories, or nil if it failed for another reason.
func missingError(b Distribution, out []byte) error {
	failure := errorText(out)
	if failed := notTransferred.FindStringSubmatch(failure); failed != nil {
		return missingFromFirstRepository(out, coordinateOf(failed), failed[4])
	}
	missing := missingArtifacts(failure)
	if len(missing) == 0 {
		return nil
	}
	// A release is identified by its parent POM if that is imported, and otherwise by the broker's own artifact.
	if named := slices.Concat(b.Imports, b.Artifacts); len(named) > 0 && slices.Contains(missing, named[0]) {
		return notThereError(fmt.Sprintf("this version does not exist in Maven's repositories, which have no %s: "+
			"check the version, and the mirrors in Maven's settings.xml", named[0]))
	}
	advice := b.Fallback.Advice
	if slices.ContainsFunc(missing, func(c Coordinate) bool { return !slices.Contains(b.Fallback.Without, c) }) {
		advice = "ask for another version, or check the mirrors in Maven's settings.xml"
	}
	names := seq.Map(missing, Coordinate.String)
	return notThereError(fmt.Sprintf("a part of this version is missing from Maven's repositories (%s): %s",
		shorten(strings.Join(names, ", ")), advice))
}

func errorText(out []byte) string {
	var text strings.Builder
	for line := range bytes.Lines(out) {
		if bytes.HasPrefix(bytes.TrimSpace(line), []byte("[ERROR]")) {
			text.Write(line)
		}
	}
	return text.String()
}

// missingArtifacts returns the artifacts that no repository has, each once.
func missingArtifacts(failure string) (missing []Coordinate) {
	statements := notFound.FindAllString(failure, -1)
	if len(statements) == 0 {
		return nil
	}
	for _, statement := range append(unresolved.FindAllString(failure, -1), statements...) {
		missing = append(missing, seq.Map(anyArtifact.FindAllStringSubmatch(statement, -1), coordinateOf)...)
	}
	return seq.Distinct(missing)
}

// coordinateOf returns the coordinate in a match, which must begin with the capture groups of artifactName.
func coordinateOf(match []string) Coordinate {
	return Coordinate{Group: match[1], Artifact: match[2], Version: match[3]}
}

// missingFromFirstRepository explains a failed download from a repository that Maven asked only because the first one did
// not have the artifact. Pulsar's POMs name such further repositories. It returns nil if the first repository has failed.
// The error does not match ErrNotThere, because the other repository may have the artifact.
func missingFromFirstRepository(out []byte, c Coordinate, failed string) error {
	request := regexp.MustCompile(`Downloading from (\S+): \S*` + regexp.QuoteMeta("/"+c.Artifact+"/"+c.Version+"/"))
	first := request.FindSubmatch(out)
	if first == nil || string(first[1]) == failed {
		return nil
	}
	return fmt.Errorf("the repository %q does not have %s, and the download from the next one, %q, failed: "+
		"ask for another version, or check the network and the mirrors in Maven's settings.xml", first[1], c, failed)
}
