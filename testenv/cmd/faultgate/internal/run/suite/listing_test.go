package suite

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

func TestListingRunsNoTestsOfOtherPackages(t *testing.T) {
	tier.Harness(t)
	dir := t.TempDir()
	const records = "t.Attr(\"case\", \"cases/one\")\n\tt.Skip(\"only lists\")"
	for name, text := range map[string]string{
		"go.mod":                  "module example.com/suite\n\ngo 1.27\n",
		"testenv/testenv.go":      "package testenv\n\nconst Any = 1\n",
		"testenv/testenv_test.go": "package testenv_test\n\nimport (\n\t\"testing\"\n\n\t\"example.com/suite/testenv\"\n)\n\nfunc TestOwn(t *testing.T) {\n\t_ = testenv.Any\n\tt.Attr(\"case\", \"cases/own\")\n}\n",
		"cases/a_test.go":         "package cases\n\nimport (\n\t\"testing\"\n\n\t\"example.com/suite/testenv\"\n)\n\nfunc TestCase(t *testing.T) {\n\t_ = testenv.Any\n\t" + records + "\n}\n",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	t.Setenv("GOFLAGS", "")
	s := Suite{Dir: dir, Packages: []string{"./testenv", "./cases"}, Stderr: io.Discard}
	src, err := s.read(t.Context(), Search{})
	require.NoError(t, err)
	require.Equal(t, []string{"example.com/suite/cases"}, src.packages)
	c, err := s.List(t.Context(), Search{})
	require.NoError(t, err)
	require.Len(t, c.Cases, 1)

	s.Packages = []string{"./nowhere"}
	_, err = s.List(t.Context(), Search{})
	require.ErrorContains(t, err, "nowhere", "what cannot be known yet is left to the run, which says why")
	s.Packages = []string{"./testenv"}
	c, err = s.List(t.Context(), Search{})
	require.NoError(t, err)
	require.Equal(t, "cases/own", c.Cases[0].Case, "a case may record itself")
}

// suiteOf creates a module with a testenv package, a wrapper around testenv, and a package for each of these
// tests.
func suiteOf(t *testing.T, tests map[string]string) Suite {
	t.Helper()
	tier.Harness(t)
	dir := t.TempDir()
	files := map[string]string{
		"go.mod": "module example.com/suite\n\ngo 1.27\n",
		"testenv/testenv.go": "package testenv\n\nimport \"testing\"\n\n" +
			"func New(t *testing.T, name string) { t.Attr(\"case\", name); t.Skip(\"only lists\") }\n",
		"ours/v2/ours.go": "package brokertest\n\nimport (\n\t\"testing\"\n\n\t\"example.com/suite/testenv\"\n)\n\n" +
			"func Start(t *testing.T, name string) { testenv.New(t, name) }\n",
	}
	for name, text := range tests {
		files[name+"/x_test.go"] = "package cases\n\nimport (\n\t\"os\"\n\t\"testing\"\n\n\t\"example.com/suite/ours/v2\"\n)\n\nvar _ = os.Exit\n\n" +
			text + "\n\nfunc TestLast(t *testing.T) { brokertest.Start(t, \"" + name + "/last\") }\n"
	}
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	t.Setenv("GOFLAGS", "")
	return Suite{Dir: dir, Packages: []string{"./..."}, Stderr: io.Discard}
}

func TestListingFindsCasesThatAreHardToSee(t *testing.T) {
	c, err := suiteOf(t, map[string]string{
		"short": `func TestCase(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs a broker")
	}
	scenario.run(t)
}

var scenario = kind{"short/one"}

type kind struct{ name string }

func (k kind) run(t *testing.T) { brokertest.Start(t, k.name) }

func TestOther(t *testing.T) {
	if !testing.Short() {
		t.Fatal("an ordinary test is listed with -short only")
	}
	t.Skip("it takes long")
}`,
		"fails": `func TestOther(t *testing.T) { t.Error("1 is not 2") }`,
		"returns": `func TestCase(t *testing.T) {
	if testing.Short() {
		return
	}
	brokertest.Start(t, "returns/one")
}`,
		"subtests": `func TestAll(t *testing.T) {
	t.Run("quick", func(t *testing.T) { brokertest.Start(t, "subtests/one") })
	if !testing.Short() {
		t.Run("slow", func(t *testing.T) { brokertest.Start(t, "subtests/two") })
	}
}`,
	}).List(t.Context(), Search{})
	require.NoError(t, err)
	var names []string
	for _, e := range c.Cases {
		names = append(names, e.Case)
	}
	require.Equal(t, []string{"fails/last", "returns/last", "returns/one", "short/last", "short/one", "subtests/last", "subtests/one", "subtests/two"}, names)
}

func TestListingBuildsOnlyPackagesThatCanNameTheWantedCases(t *testing.T) {
	s := suiteOf(t, map[string]string{"one": "", "other": "", "wrapped": ""})
	direct := func(name string) string {
		return "package cases\n\nimport (\n\t\"testing\"\n\n\t\"example.com/suite/testenv\"\n)\n\nfunc TestIt(t *testing.T) { testenv.New(t, \"" + name + "\") }\n"
	}
	for _, name := range []string{"one", "other"} {
		require.NoError(t, os.WriteFile(filepath.Join(s.Dir, name, "x_test.go"), []byte(direct(name+"/it")), 0o600))
	}
	// A conformance suite generates its case names, and its caller imports testenv to name the client.
	both := strings.Replace(direct("both"), "\n\t\"example.com/suite/testenv\"\n",
		"\n\t\"example.com/suite/ours/v2\"\n\t\"example.com/suite/testenv\"\n", 1) + "\nvar _ = brokertest.Start\n"
	require.NoError(t, os.MkdirAll(filepath.Join(s.Dir, "both"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(s.Dir, "both", "x_test.go"), []byte(both), 0o600))
	// Brokerfault's own suites name their cases after the calling package.
	for name, text := range map[string]string{
		"brokerfault/testenv/kafkatest/k.go":      "package kafkatest\n\nimport \"example.com/suite/testenv\"\n\nvar Test = testenv.New\n",
		"brokerfault/testenv/wrong/w.go":          "package wrong\n\nimport \"example.com/suite/testenv\"\n\nvar Client = testenv.New\n",
		"brokerfault/testenv/kafkatest/x_test.go": "package kafkatest\n\nimport \"example.com/suite/brokerfault/testenv/wrong\"\n\nvar _ = wrong.Client\n",
		"bus/v2/x_test.go":                        "package bus\n\nimport \"example.com/suite/brokerfault/testenv/kafkatest\"\n\nvar _ = kafkatest.Test\n",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(s.Dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(s.Dir, name), []byte(text), 0o600))
	}
	for named, want := range map[string][]string{
		"one/":  {"example.com/suite/both", "example.com/suite/one", "example.com/suite/wrapped"},
		"":      {"example.com/suite/both", "example.com/suite/brokerfault/testenv/kafkatest", "example.com/suite/bus/v2", "example.com/suite/one", "example.com/suite/other", "example.com/suite/wrapped"},
		"bus/":  {"example.com/suite/both", "example.com/suite/bus/v2", "example.com/suite/wrapped"},
		"none/": {"example.com/suite/both", "example.com/suite/bus/v2", "example.com/suite/wrapped"}, // may name a claim
	} {
		s.NameFilter = named
		src, err := s.read(t.Context(), Search{})
		require.NoError(t, err)
		require.Equal(t, want, src.packages, named)
	}
}

func TestListingThatMayLackACaseIsRefusedWithWhatThePackagesSaid(t *testing.T) {
	_, err := suiteOf(t, map[string]string{
		"mainpanics":  `func TestMain(m *testing.M) { panic("ORDERS_REGION is not set") }`,
		"mainexits":   `func TestMain(m *testing.M) { println("no region"); os.Exit(1) }`,
		"maingivesup": `func TestMain(m *testing.M) { println("no docker, nothing to do"); os.Exit(0) }`,
		"initpanics":  `func init() { panic("no license") }`,
		"testpanics":  `func TestBefore(t *testing.T) { println([]int{}[len(t.Name())]) }`,
		"testexits":   `func TestBefore(t *testing.T) { println("gone away"); os.Exit(1) }`,
		"casefails":   `func TestCase(t *testing.T) { t.Fatal("set NONE"); brokertest.Start(t, "cases/one") }`,
		"fine":        "",
	}).List(t.Context(), Search{})
	for _, said := range []string{
		"ORDERS_REGION is not set", "no region", "no docker, nothing to do", "no license", "index out of range", "gone away",
		"TestCase in example.com/suite/casefails failed before it named its case",
	} {
		require.ErrorContains(t, err, said)
	}
	require.NotContains(t, err.Error(), "/fine")
}

func TestListedBrokerVersionsNeedABroker(t *testing.T) {
	at := []results.Combination{{Broker: "4.0.1"}}
	require.NoError(t, CheckListed(results.Catalogue{
		{Case: "a", Package: "example.com/shop/pulsarfaults", KnownBad: at},
		{Case: "b", Package: "example.com/shop/orders", KnownBad: []results.Combination{{Client: "v1.0.0"}}},
		{Case: "c", Package: "example.com/shop/orders", Broker: "kafka", KnownBad: at},
	}))
	require.EqualError(t, CheckListed(results.Catalogue{{Case: "d", Package: "example.com/shop/orders", KnownGood: at}}),
		`d lists versions of its broker, but not which broker that is: set Broker of its testenv.Case to kafka, pulsar or rocketmq`)
}

func TestBrokerOfACaseIsTheOneItNames(t *testing.T) {
	at := results.Combination{Broker: "3.9.2"}
	for want, e := range map[string]results.Entry{
		"kafka":  {Package: "example.com/shop/orders", Broker: "kafka"},
		"pulsar": {Package: "example.com/shop/pulsarfaults"},
		// A case about two brokers runs with versions of the one in its Broker field, whatever its package name.
		"rocketmq": {Package: "example.com/shop/pulsarfaults", Broker: "rocketmq"},
	} {
		require.Equal(t, []Broker{{want, "3.9.2"}}, SetOf(e, at).Brokers)
		about, unknown := About(results.Catalogue{e}, []Broker{{want, "3.9.2"}})
		require.Len(t, about, 1)
		require.Empty(t, unknown)
		about, _ = About(results.Catalogue{e}, []Broker{{"other", "3.9.2"}})
		require.Empty(t, about)
	}
}

func TestSubtestRunsAloneWhereOtherCasesAreBesideIt(t *testing.T) {
	claim := func(name, test string) results.Entry {
		return results.Entry{Case: name, Package: "example.com/orders", Tests: []string{test}}
	}
	versions := claim("orders/versions", "TestAll/versions/on_3.0.2")
	versions.Tests = append(versions.Tests, "TestAll/versions/on_4.0.0")
	elsewhere := claim("billing/one", "TestAlone/one")
	elsewhere.Package = "example.com/billing"
	listed := results.Catalogue{
		claim("orders/a", "TestAll/a"), claim("orders/b", "TestAll/b.c"), claim("orders/alone", "TestAlone/only"), versions, elsewhere,
	}
	for want, cases := range map[string]results.Catalogue{
		"-run=^TestAll$/^a$":             listed[:1],
		"-run=^TestAll$/^b\\.c$":         listed[1:2],
		"-run=^TestAll$/^a$|^TestAlone$": {listed[0], listed[2]},
		"-run=^TestAll$/^versions$":      {versions}, // on another version its subtests have other names
		"-run=^TestAlone$":               {elsewhere},
	} {
		require.Equal(t, want, Runner{Listing: Listing{Cases: listed}}.WithCases(cases).caseFlags[0])
	}
}

func TestListedReleaseIsBuiltWithTheModulePathThatItHad(t *testing.T) {
	const sarama, shopify, franz = "github.com/IBM/sarama", "github.com/Shopify/sarama", "github.com/twmb/franz-go"
	for _, tt := range []struct{ module, version, want string }{
		{sarama, "v1.36.0", shopify},
		{sarama, "v1.38.1", shopify},
		{sarama, "v1.40.0", sarama},
		{shopify, "v1.36.0", shopify},
		{franz, "v1.15.3", franz},
	} {
		set := SetOf(results.Entry{Client: tt.module}, results.Combination{Client: tt.version})
		require.Equal(t, []ModuleVersion{{Module: tt.want, Version: tt.version}}, set.Clients)
	}
}
