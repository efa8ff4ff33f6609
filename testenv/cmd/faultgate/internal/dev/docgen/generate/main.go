// Generate lists the cases of both modules and rewrites the files derived from them: the record that
// faultgate audit embeds, and the generated parts of the docs. It builds only the test binaries whose inputs have
// changed, and keeps the results of the others in the user's cache directory, under brokerfault-generate. Run it with
//
//	go generate ./testenv/cmd/faultgate
package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"log"
	"maps"
	"os"
	"os/signal"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/dev/clientgrid"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/dev/docgen"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/trackrecord"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs"
)

// root is the repository, relative to the directory of faultgate.
const root = "../../../"

// The generated records, relative to the repository.
const (
	casesFile    = "testenv/cmd/faultgate/internal/findings/cases.json"
	findingsFile = "testenv/internal/knownbugs/findings.json"
	newestFile   = "testenv/internal/knownbugs/newest.json"
	openBugsFile = "testenv/internal/knownbugs/openbugs.json"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("generate: ")
	onlyFindings := flag.Bool("findings", false, "rewrite only what the YAML files of the findings change, without listing the cases")
	flag.Parse()
	run := generate
	if *onlyFindings {
		run = generateFindings
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx)
	stop()
	if err != nil {
		log.Fatal(err)
	}
	log.Print("done")
}

func generate(ctx context.Context) error {
	if err := ignorePersonalSettings(); err != nil {
		return err
	}
	log.Print("look for changed packages")
	ofRoot, errRoot := loadBinaries(ctx, "./")
	ofClients, errClients := loadBinaries(ctx, "./testenv/clients")
	if err := cmp.Or(errRoot, errClients); err != nil {
		return err
	}
	lister, err := ofRoot.inputs.Key(reflect.TypeFor[suite.Suite]().PkgPath())
	if err != nil {
		return err
	}
	cases, err := ofRoot.list(ctx, lister)
	if err != nil {
		return err
	}
	clientCases, err := ofClients.list(ctx, lister)
	if err != nil {
		return err
	}
	if err := writeCases(cases, clientCases); err != nil {
		return err
	}
	for _, p := range testPages {
		if err := ofRoot.writePage(ctx, p.page, p.pkg, p.test); err != nil {
			return err
		}
	}
	return nil
}

// writeCases writes the files that are generated from the two modules' cases and from this program's own code.
func writeCases(cases, clientCases results.Catalogue) error {
	record := findings.Record(slices.Concat(cases, clientCases))
	db, err := findings.With(record)
	if err != nil {
		return err
	}
	sightings, err := trackrecord.Read(root + "testenv/testdata/trackrecord.json")
	if err != nil {
		return err
	}
	examples, errExamples := docgen.ExampleSections(root)
	grid, errGrid := clientgrid.Read(root)
	ofRoot, errRoot := docgen.CasesSection(root, "cases", cases, db, sightings)
	ofClients, errClients := docgen.CasesSection(root, "clients", clientCases, db, sightings)
	if err := errors.Join(errExamples, errGrid, errRoot, errClients); err != nil {
		return err
	}
	errs := []error{
		writeRecord(root+casesFile, record),
		writeRecord(root+openBugsFile, openBugs(slices.Concat(cases, clientCases))),
		writeFindings(db, record),
	}
	for _, s := range slices.Concat(examples, docgen.SettingsSections(), docgen.ErrorCodeSections(), []docgen.Section{
		ofRoot,
		ofClients,
		docgen.ClaimsSection(cases),
		grid.Section(cases),
		docgen.UpFaultsSection(),
		docgen.UpSettingsSection(),
	}) {
		errs = append(errs, s.Write(root))
	}
	return errors.Join(errs...)
}

// generateFindings rewrites the files derived from the findings. It needs no build, because it takes the versions of
// the cases from the embedded record.
func generateFindings(context.Context) error {
	record, err := findings.Recorded()
	if err != nil {
		return err
	}
	db, err := findings.With(record)
	if err != nil {
		return err
	}
	return writeFindings(db, record)
}

func writeFindings(db findings.Database, record []findings.Case) error {
	figures, errFigures := docgen.FigureSections(root, db)
	bugs, errBugs := docgen.ExampleBugsSection(root, db, record)
	if err := errors.Join(errFigures, errBugs); err != nil {
		return err
	}
	errs := []error{
		writeRecord(root+findingsFile, docgen.KnownBugs(db)),
		writeRecord(root+newestFile, docgen.NewestReleases(db)),
		docgen.Marked("docs/reference/findings.md", "findings", docgen.FindingsIndex(db)).Write(root),
		bugs.Write(root),
	}
	for _, s := range figures {
		errs = append(errs, s.Write(root))
	}
	for _, p := range db {
		errs = append(errs, os.WriteFile(root+"docs/"+p.Page(), []byte(docgen.FindingsPage(p)), 0o644))
	}
	return errors.Join(errs...)
}

func writeRecord(file string, record any) error {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false) // keeps version ranges readable
	encoder.SetIndent("", "\t")
	if err := encoder.Encode(record); err != nil {
		return err
	}
	return os.WriteFile(file, b.Bytes(), 0o644)
}

// openBugs returns the unfixed bugs that each library's main adapter lists, with or without its workarounds. The other
// adapters show settings that a wrapper can change.
func openBugs(cases results.Catalogue) (bugs []knownbugs.Bug) {
	for _, e := range cases {
		listed := map[string][]results.Combination{e.ClaimID: e.KnownBad}
		subject := strings.TrimSuffix(e.Subject, "-without-workarounds")
		if e.IsSweep() {
			listed = e.KnownTrials
			subject = path.Base(e.Case)
		}
		for _, key := range slices.Sorted(maps.Keys(listed)) {
			for _, bad := range listed[key] {
				bug := knownbugs.Bug{Module: e.Client, Claim: key, Combination: bad}
				if subject == evidence.LibraryName(e.Client) && bad.Open != "" && bad.Check != "" && !slices.Contains(bugs, bug) {
					bugs = append(bugs, bug)
				}
			}
		}
	}
	return bugs
}
