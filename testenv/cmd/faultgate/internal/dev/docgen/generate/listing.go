package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

// The directories of the two modules with cases, relative to the repository.
const (
	rootDir    = "."
	clientsDir = "testenv/clients"
)

func moduleOf(pkg string) string {
	if pins.Within(pkg, pins.Harness+"/"+clientsDir) {
		return clientsDir
	}
	return rootDir
}

// lister returns the cases of some packages of the module in dir.
type lister func(ctx context.Context, dir string, packages []string) (results.Catalogue, error)

// refresh returns the record of the repository. It lists only the packages whose digests differ from those of the former
// record. The digests are taken first, so a file that is edited during the build is listed again by the next run.
func refresh(ctx context.Context, repository string, former suite.Record, list lister) (suite.Record, error) {
	record, err := suite.NewRecord(repository, nil)
	if err != nil {
		return nil, fmt.Errorf("read the packages: %w", err)
	}
	var changed []string
	for _, pkg := range slices.Sorted(maps.Keys(record)) {
		if former[pkg].Digest == record[pkg].Digest {
			record[pkg] = former[pkg]
		} else {
			changed = append(changed, pkg)
		}
	}
	log.Printf("packages: %d unchanged, %d to list", len(record)-len(changed), len(changed))
	for _, packages := range seq.Group(changed, moduleOf) {
		cases, err := list(ctx, moduleOf(packages[0]), packages)
		if err != nil {
			return nil, err
		}
		for _, pkg := range packages {
			own := seq.Filter(cases, func(e results.Entry) bool { return e.Package == pkg })
			record[pkg] = suite.RecordedPackage{Digest: record[pkg].Digest, Cases: own}
		}
	}
	return record, nil
}

// listByBuilding is the [lister] that builds the packages' tests, and asks them.
func listByBuilding(ctx context.Context, dir string, packages []string) (results.Catalogue, error) {
	listing, err := suite.Suite{Dir: root + dir, Packages: packages, Stderr: os.Stderr}.List(ctx, suite.Search{})
	if errors.Is(err, suite.ErrNoCase) {
		return nil, nil
	}
	return listing.Cases, err
}

// casesOf returns the cases of a record, sorted by name. It rejects a name that two packages have.
func casesOf(record suite.Record) (cases results.Catalogue, err error) {
	for _, pkg := range slices.Sorted(maps.Keys(record)) {
		cases = append(cases, record[pkg].Cases...)
	}
	slices.SortStableFunc(cases, func(a, b results.Entry) int { return strings.Compare(a.Case, b.Case) })
	for i := 1; i < len(cases); i++ {
		if a, b := cases[i-1], cases[i]; a.Case == b.Case {
			return nil, fmt.Errorf("the case %s is in %s and in %s: each case needs a unique name", a.Case, a.Package, b.Package)
		}
	}
	return cases, nil
}

// ignorePersonalSettings makes the generated files the same on every machine.
func ignorePersonalSettings() error {
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if name != "BROKERFAULT_CACHE" && (strings.HasPrefix(name, settings.Prefix) || strings.HasPrefix(name, "FAULTGATE_")) {
			if err := os.Unsetenv(name); err != nil {
				return err
			}
		}
	}
	return os.Setenv("GOWORK", "off")
}
