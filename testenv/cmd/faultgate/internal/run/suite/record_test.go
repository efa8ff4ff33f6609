package suite

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

func writeIn(t *testing.T, dir, name, text string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
}

// recordedClone returns the suite of a small brokerfault, and its record. Its tests do not compile, so a listing that
// succeeds has not built them.
func recordedClone(t *testing.T) (Suite, Record) {
	dir := t.TempDir()
	writeIn(t, dir, "go.mod", "module "+rootModule+"\n\ngo 1.27.0\n")
	writeIn(t, dir, clientsDir+"/go.mod", "module "+clientsModule)
	var cases results.Catalogue
	for pkg, client := range map[string]string{
		"kafkatxn": "github.com/twmb/franz-go", "pulsarquota": "github.com/apache/pulsar-client-go",
		"testenv/kafkatest": "github.com/twmb/franz-go", clientsDir + "/kafkaclients": "github.com/IBM/sarama",
	} {
		writeIn(t, dir, pkg+"/a_test.go", "package p; const _ = undefined")
		cases = append(cases, results.Entry{Case: filepath.Base(pkg) + "/old", Package: rootModule + "/" + pkg, Client: client})
	}
	record, err := NewRecord(dir, cases)
	require.NoError(t, err)
	return Suite{Packages: []string{"./..."}, Stderr: io.Discard}.WithLocation(repo.Location{Dir: dir}), record
}

func caseNames(l Listing) string {
	return strings.Join(seq.Map(l.Cases, func(e results.Entry) string { return e.Case }), " ")
}

func TestUnchangedPackagesAreListedWithoutABuild(t *testing.T) {
	s, record := recordedClone(t)
	for _, tt := range []struct{ packages, library, want string }{
		{"./...", "", "kafkaclients/old kafkatest/old kafkatxn/old pulsarquota/old"},
		{"./kafka...", "", "kafkatxn/old"},
		{rootModule + "/kafkatxn/...", "", "kafkatxn/old"},
		{"./testenv/...", "", "kafkaclients/old kafkatest/old"},
		{"./...", "github.com/twmb/franz-go", "kafkatest/old kafkatxn/old"},
		{"./...", "github.com/Shopify/sarama", "kafkaclients/old"},
	} {
		s.Packages = []string{tt.packages}
		libraries := strings.Fields(tt.library)
		listing, err := s.List(t.Context(), Search{Record: record, Libraries: libraries})
		require.NoError(t, err, tt)
		assert.Equal(t, tt.want, caseNames(listing), tt)
		assert.Len(t, listing.Cases.Of(libraries...), len(libraries)*len(listing.Cases), tt)
	}
}

func TestEditChangesTheDigestsOfThePackagesWhoseCasesItMayChange(t *testing.T) {
	for file, want := range map[string]string{
		"kafkatxn/a_test.go":                             "kafkatxn",
		"kafkatxn/new_test.go":                           "kafkatxn",
		"kafkatxn/fixture.go":                            "kafkatxn",
		"docs/kafkanew/new_test.go":                      "docs/kafkanew",
		clientsDir + "/kafkaclients/new_test.go":         clientsDir + "/kafkaclients",
		"testenv/internal/workload/conformance/table.go": "testenv/kafkatest",
		"testenv/internal/broker/lease/set_test.go":      "",
		"kafkatxn/testdata/a_test.go":                    "",
		"kafkatxn/README.md":                             "",
	} {
		s, before := recordedClone(t)
		writeIn(t, s.Dir, file, "package p")
		after, err := NewRecord(s.Dir, nil)
		require.NoError(t, err)
		var changed []string
		for pkg := range after {
			if after[pkg].Digest != before[pkg].Digest {
				changed = append(changed, strings.TrimPrefix(pkg, rootModule+"/"))
			}
		}
		slices.Sort(changed)
		assert.Equal(t, want, strings.Join(changed, " "), file)
	}
}

func TestListingHasTheCasesOfTheCloneAndNotOfItsRecord(t *testing.T) {
	tier.Harness(t)
	s, record := recordedClone(t)
	for pkg, file := range map[string]string{"kafkatxn": "a_test.go", "kafkanew": "new_test.go"} {
		writeIn(t, s.Dir, pkg+"/"+file, `package p; import "testing"; func TestNew(t *testing.T) { t.Attr("case", "`+pkg+`/new") }`)
	}
	require.NoError(t, os.RemoveAll(filepath.Join(s.Dir, "pulsarquota")))
	require.NoError(t, os.RemoveAll(filepath.Join(s.Dir, clientsDir))) // A release lacks it.
	listing, err := s.List(t.Context(), Search{Record: record})
	require.NoError(t, err)
	assert.Equal(t, "kafkaclients/old kafkanew/new kafkatest/old kafkatxn/new", caseNames(listing))

	s.Packages, s.Flags = []string{"./testenv/kafkatest"}, []string{"-tags=other"}
	_, err = s.List(t.Context(), Search{Record: record})
	require.ErrorContains(t, err, "does not compile")
}
