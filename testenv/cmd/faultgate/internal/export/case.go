package export

import (
	"fmt"
	"strings"
)

// caseTest takes the shell command of a run with JSON output. That command passes if a bug is listed as open.
const caseTest = `package bug

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"
)

const command = %q

// TestBug runs a case of brokerfault, and fails with the bug.
func TestBug(t *testing.T) {
	run := exec.CommandContext(t.Context(), "sh", "-c", command)
	run.Stderr = os.Stderr
	out, exit := run.Output()
	var report struct {
		Cells []struct {
			Verdict, Claim, Reason string
			Checks                 []struct{ Fault string } ` + "`json:\"failed_checks\"`" + `
		}
	}
	if err := json.Unmarshal(out, &report); err != nil {
		t.Fatal("not the bug; the case did not run: ", exit)
	}
	for _, c := range report.Cells {
		if c.Verdict == "not recovered" {
			t.Errorf("\nexpected: %%s\nfault:    %%v\nobserved: %%s", c.Claim, c.Checks, c.Reason)
		}
	}
	if exit != nil && !t.Failed() {
		t.Fatal("not the bug; the case has no verdict: ", exit)
	}
}
`

// caseSource returns the test that runs a command of faultgate.
func caseSource(command string) string {
	words := strings.SplitN(command, " ", 3) // faultgate, its subcommand, and the flags
	return fmt.Sprintf(caseTest, "go run -mod=mod "+Module+"/testenv/cmd/faultgate "+words[1]+" -json "+words[2])
}
