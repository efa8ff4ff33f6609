package main

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// repository is a tree in which each test file is a case.
type repository struct {
	t   *testing.T
	dir string
	// listed has the packages that were listed, each after the directory of its module.
	listed []string
}

func (r *repository) write(file string) {
	require.NoError(r.t, os.MkdirAll(filepath.Join(r.dir, path.Dir(file)), 0o700))
	require.NoError(r.t, os.WriteFile(filepath.Join(r.dir, file), []byte("package p\n"), 0o600))
}

func (r *repository) list(_ context.Context, dir string, packages []string) (cases results.Catalogue, err error) {
	for _, pkg := range packages {
		r.listed = append(r.listed, dir+" "+path.Base(pkg))
		files, err := filepath.Glob(r.dir + strings.TrimPrefix(pkg, pins.Harness) + "/*_test.go")
		require.NoError(r.t, err)
		for _, file := range files {
			cases = append(cases, results.Entry{Case: strings.TrimSuffix(filepath.Base(file), "_test.go"), Package: pkg})
		}
	}
	return cases, nil
}

func (r *repository) refresh(former suite.Record) suite.Record {
	r.listed = nil
	record, err := refresh(r.t.Context(), r.dir, former, r.list)
	require.NoError(r.t, err)
	return record
}

func TestOnlyChangedPackagesAreListed(t *testing.T) {
	for name, tt := range map[string]struct{ added, removed, listed, cases, err string }{
		"nothing":           {cases: "a b c"},
		"a finding":         {added: "testenv/internal/verdict/findings/reproduced/kafka.yaml", cases: "a b c"},
		"generated data":    {added: casesFile, cases: "a b c"},
		"the track record":  {added: "testenv/testdata/trackrecord.json", cases: "a b c"},
		"a case":            {added: "kafkaone/d_test.go", listed: ". kafkaone", cases: "a b c d"},
		"a package":         {added: "kafkanew/d_test.go", listed: ". kafkanew", cases: "a b c d"},
		"a case of clients": {added: "testenv/clients/kafkaclients/d_test.go", listed: "testenv/clients kafkaclients", cases: "a b c d"},
		"a renamed case":    {added: "kafkaone/d_test.go", removed: "kafkaone/a_test.go", listed: ". kafkaone", cases: "b c d"},
		"a deleted package": {removed: "kafkatwo", cases: "a c"},
		"a name twice":      {added: "kafkaone/b_test.go", listed: ". kafkaone", err: "each case needs a unique name"},
	} {
		t.Run(name, func(t *testing.T) {
			r := &repository{t: t, dir: t.TempDir()}
			for _, file := range []string{"kafkaone/a_test.go", "kafkatwo/b_test.go", "testenv/clients/kafkaclients/c_test.go"} {
				r.write(file)
			}
			former := r.refresh(nil)
			require.Len(t, r.listed, 3)
			if tt.added != "" {
				r.write(tt.added)
			}
			if tt.removed != "" {
				require.NoError(t, os.RemoveAll(filepath.Join(r.dir, tt.removed)))
			}

			record := r.refresh(former)
			assert.Equal(t, tt.listed, strings.Join(r.listed, ", "))
			cases, err := casesOf(record)
			if tt.err != "" {
				require.ErrorContains(t, err, tt.err)
				return
			}
			require.NoError(t, err)
			assert.Equal(t, tt.cases, strings.Join(seq.Map(cases, func(e results.Entry) string { return e.Case }), " "))
			assert.Equal(t, record, r.refresh(record))
			assert.Empty(t, r.listed, "the second run")
		})
	}
}
