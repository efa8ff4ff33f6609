package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/bugs"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// lacking prints the published releases that the data lacks. It returns the next release to retest of each client, and
// the exit code.
func lacking(w io.Writer, db findings.Database, versions func(module string) ([]string, error)) (next []release, code int) {
	for _, p := range db {
		if p.Module == "" {
			continue
		}
		all, err := versions(p.Module)
		result := "tested up to " + p.Recommended + ", read up to " + p.Reviewed()
		missing := bugs.Uncovered(p, all)
		if len(missing) > 0 {
			result = "the data lacks " + strings.Join(missing, " ")
			code = results.ExitFailed
		}
		if version := seq.Find(missing, func(v string) bool { return release{p, v}.isNewest() }); version != "" {
			next = append(next, release{p, version})
		}
		if err != nil {
			result += "; newer releases unknown: " + err.Error()
			if code == results.ExitOK {
				code = results.ExitEnvironment
			}
		}
		_, _ = fmt.Fprintf(w, "%-20s%s\n", p.Name, result)
	}
	return next, code
}

// published lists a module's versions from the module proxy. It includes retracted releases, because services still use
// them.
func published(module string) ([]string, error) {
	// With -e, go list succeeds even if the newest release needs a newer Go.
	cmd := gocmd.Command(context.Background(), os.TempDir(), nil, "list", "-m", "-e", "-retracted", "-versions",
		"-f", `{{range .Versions}}{{.}} {{end}}{{if not .Versions}}!{{with .Error}}{{.Err}}{{else}}no versions{{end}}{{end}}`, module)
	out, err := gocmd.Output(cmd)
	if err != nil {
		return nil, err
	}
	if reason, failed := strings.CutPrefix(out, "!"); failed {
		return nil, fmt.Errorf("go list: %s", strings.Join(strings.Fields(reason), " "))
	}
	return strings.Fields(out), nil
}
