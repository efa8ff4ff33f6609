package results

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

const repositoryRoot = "../../../../.."

var quotaPackage = pins.Harness + "/pulsarquota"

// stallWithConsequence returns two failures of package pulsarquota, of which the second follows from the first.
func stallWithConsequence(stalled, consequence string) []evidence.FailedCheck {
	return []evidence.FailedCheck{
		{Check: stalled, Symptom: evidence.Stall},
		{Check: consequence, Symptom: evidence.Stall, Follows: stalled},
	}
}

var (
	formerFailures  = stallWithConsequence("the-full-partition-takes-sends-again", "it-goes-on-sending")
	currentFailures = stallWithConsequence("partition/resumes", "sends/continue")
)

func TestStoredReportGetsCurrentIDsOnlyInOurCases(t *testing.T) {
	for pkg, want := range map[string][]evidence.FailedCheck{
		quotaPackage:               currentFailures,
		pins.Harness + "/kafkatxn": formerFailures,
		"example.com/pulsarquota":  formerFailures,
		"pulsarquota":              formerFailures,
	} {
		stored := Cell{
			Case: "pulsarquota/one-full-partition", Package: pkg, Verdict: evidence.NotRecovered,
			FailedChecks: formerFailures, Warnings: formerFailures,
		}
		r, err := Read(write(t, filepath.Join(t.TempDir(), "run.json"), stored))
		require.NoError(t, err)
		assert.Equal(t, want, r.Cells[0].FailedChecks, pkg)
		assert.Equal(t, want, r.Cells[0].Warnings, pkg)
	}
}

func TestFormerSentenceOfAReportWithoutChecksGetsTheCurrentID(t *testing.T) {
	stored := Cell{Package: quotaPackage, Verdict: evidence.NotRecovered, FailedWait: "the refusal is the quota error by its type"}
	assert.Equal(t, "rejection/has-quota-type", stored.Checks()[0].Check)
}

func TestRunOfAnEarlierReleaseGetsCurrentIDs(t *testing.T) {
	encode := func(value any) string {
		text, err := json.Marshal(value)
		require.NoError(t, err)
		return string(text)
	}
	var reported []*Cell
	c := Collector{Finished: func(p Progress) { reported = append(reported, p.Cell) }}
	for _, e := range []Event{
		{Action: "run"},
		{Action: "attr", Key: "case", Value: "pulsarquota/one-full-partition"},
		{Action: "attr", Key: evidence.SoFarAttr, Value: encode(evidence.SoFar{Failures: formerFailures})},
		{Action: "attr", Key: "failed_checks", Value: encode(formerFailures)},
		{Action: "attr", Key: "verdict", Value: string(evidence.NotRecovered)},
		{Action: failed},
	} {
		e.Package = quotaPackage
		e.Test = "TestOne"
		_, err := c.Write([]byte(encode(e) + "\n"))
		require.NoError(t, err)
	}
	require.Len(t, reported, 2, "once while the case runs, and once at its end")
	for _, cell := range reported {
		assert.Equal(t, currentFailures, cell.FailedChecks, cell.Partial)
	}
}

func TestEachFormerIDIsGoneAndLeadsToACheckOfItsPackage(t *testing.T) {
	for dir, renamings := range formerIDs {
		source := parseCases(t, filepath.Join(repositoryRoot, dir))
		possible := source.possibleIDs()
		inUse := slices.Concat(source.arguments("Named"), source.sentenceIDs())
		for _, r := range renamings {
			assert.True(t, possible[r.current], "%s has no check %s: let formerIDs lead to its new ID", dir, r.current)
			assert.False(t, slices.Contains(inUse, r.former), "%s uses the former ID %s, which reports would replace", dir, r.former)
		}
	}
}

func TestNamedChecksOfTheCasesHaveShortIDsWithAComponent(t *testing.T) {
	const maxLength = 30
	for _, pattern := range []string{"kafka*", "pulsar*", "rocketmq*", "docs/*", "internal/*kit", "testenv/clients/*clients"} {
		dirs, err := filepath.Glob(filepath.Join(repositoryRoot, pattern))
		require.NoError(t, err)
		require.NotEmpty(t, dirs, pattern)
		for _, dir := range dirs {
			for _, id := range parseCases(t, dir).arguments("Named") {
				assert.Regexp(t, `^[a-z0-9-]+/[a-z0-9-]+$`, id, "%s: use the form component/check, or leave out Named", dir)
				assert.LessOrEqual(t, len(id), maxLength, "%s: shorten %s", dir, id)
			}
		}
	}
}

// caseSource has all syntax nodes of a package. Its waits are read from the source, because reaching them takes a broker.
type caseSource []ast.Node

func parseCases(t *testing.T, dir string) (source caseSource) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	require.NoError(t, err)
	for _, file := range files {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		source = slices.AppendSeq(source, ast.Preorder(parsed))
	}
	return source
}

// possibleIDs returns each string of the package, both as it is and as the ID of a wait with that sentence.
func (s caseSource) possibleIDs() map[string]bool {
	ids := map[string]bool{}
	for _, node := range s {
		for _, topic := range []string{"orders", "invoices"} {
			text := textOf(node, topic)
			ids[text] = true
			ids[evidence.CheckID(text)] = true
		}
	}
	return ids
}

// sentenceIDs returns the IDs of the waits without Env.Named.
func (s caseSource) sentenceIDs() []string {
	return seq.Map(s.arguments("Within", "Holds", "Check", "Recovers"), evidence.CheckID)
}

// arguments returns the first argument of each call of these methods of Env, if it is a literal, a concatenation or a
// constant.
func (s caseSource) arguments(methods ...string) (texts []string) {
	for _, node := range s {
		call, isCall := node.(*ast.CallExpr)
		if !isCall || len(call.Args) == 0 {
			continue
		}
		method, isMethod := call.Fun.(*ast.SelectorExpr)
		if !isMethod || !slices.Contains(methods, method.Sel.Name) {
			continue
		}
		if _, followsNamed := method.X.(*ast.CallExpr); followsNamed {
			continue
		}
		switch value := s.valueOf(call.Args[0]).(type) {
		case *ast.BasicLit, *ast.BinaryExpr:
			texts = append(texts, textOf(value, "orders"))
		}
	}
	return texts
}

// valueOf returns the value with which e is declared, or else e.
func (s caseSource) valueOf(e ast.Expr) ast.Expr {
	name, isName := e.(*ast.Ident)
	if !isName {
		return e
	}
	for _, node := range s {
		if spec, is := node.(*ast.ValueSpec); is && len(spec.Values) > 0 && spec.Names[0].Name == name.Name {
			return spec.Values[0]
		}
	}
	return e
}

// textOf evaluates a string literal or a concatenation. It takes any other operand for the name of a topic.
func textOf(node ast.Node, topic string) string {
	switch node := node.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(node.Value) // A number has no text.
		return text
	case *ast.BinaryExpr:
		return textOf(node.X, topic) + textOf(node.Y, topic)
	}
	return topic
}
