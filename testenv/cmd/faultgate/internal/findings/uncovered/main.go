// Uncovered lists the published releases of the supported clients that the data of faultgate audit has not covered.
// It exits with 1 if there are any, and with 3 if a client's releases could not be listed. See docs/reference/findings.md.
package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func main() {
	db, err := findings.Load()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(results.ExitEnvironment)
	}
	os.Exit(report(os.Stdout, db, published))
}

func report(w io.Writer, db findings.Database, versions func(module string) ([]string, error)) (code int) {
	for _, p := range db {
		if p.Module == "" {
			continue
		}
		all, err := versions(p.Module)
		result := "covered up to " + p.Reviewed()
		if missing := p.Uncovered(all); len(missing) > 0 {
			result, code = "not covered: "+strings.Join(missing, " "), results.ExitFailed
		}
		if err != nil {
			result += "; newer releases unknown: " + err.Error()
			if code == results.ExitOK {
				code = results.ExitEnvironment
			}
		}
		_, _ = fmt.Fprintf(w, "%-20s%s\n", p.Name, result)
	}
	return code
}

// published asks the module proxy. Retracted releases count, because services still use them.
func published(module string) ([]string, error) {
	var stderr bytes.Buffer
	// With -e, a newest release that needs a newer Go is no error.
	cmd := exec.CommandContext(context.Background(), "go", "list", "-m", "-e", "-retracted", "-versions",
		"-f", `{{range .Versions}}{{.}} {{end}}{{if not .Versions}}!{{with .Error}}{{.Err}}{{else}}no versions{{end}}{{end}}`, module)
	cmd.Dir, cmd.Stderr = os.TempDir(), &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w: %s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	if reason, failed := strings.CutPrefix(string(out), "!"); failed {
		return nil, fmt.Errorf("go list: %s", strings.Join(strings.Fields(reason), " "))
	}
	return strings.Fields(string(out)), nil
}
