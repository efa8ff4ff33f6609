package selection

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

const (
	franz  = "github.com/twmb/franz-go"
	pulsar = "github.com/apache/pulsar-client-go"
)

// suiteOf creates a module that has a package with one case for each entry. The key is the name of the package, and the
// value is the Go expression of the case's name.
func suiteOf(t *testing.T, cases map[string]string) suite.Suite {
	t.Helper()
	t.Setenv("GOFLAGS", "")
	s := suite.Suite{Dir: t.TempDir(), Stderr: io.Discard}
	files := hermetic.Files{
		"go.mod": "module example.com/suite\n\ngo 1.27\n",
		"testenv/testenv.go": `package testenv
import "testing"
func New(t *testing.T, name string) { t.Attr("case", name); t.Skip("only lists") }`,
	}
	for pkg, name := range cases {
		s.Packages = append(s.Packages, "./"+pkg)
		files[pkg+"/x_test.go"] = `package cases
import ("testing"; "example.com/suite/testenv")
func TestIt(t *testing.T) { testenv.New(t, ` + name + `) }`
	}
	files.Write(t, s.Dir)
	return s
}

func queryOf(s suite.Suite, pattern string) Query {
	s.NameFilter = PackageOf(pattern)
	return Query{Suite: s, Pattern: regexp.MustCompile(pattern), Stderr: io.Discard}
}

func namesOf(cases results.Catalogue) []string {
	return seq.Map(cases, func(e results.Entry) string { return e.Case })
}

func TestPackageIsKnownFromTheNameOfACase(t *testing.T) {
	for pattern, want := range map[string]string{
		"^kafkatxn/hanging$": "kafkatxn/", "kafkatxn/hanging": "kafkatxn/", "^kafkatxn/(a|b)$": "kafkatxn/", "hanging": "", "": "",
		"^(kafkatxn/a|pulsarquota/b)$": "", "^kafka.*/a": "", "(": "", "^kafkatxn/a|^pulsarquota/b": "", "(?i)^kafkatxn/a": "",
	} {
		require.Equal(t, want, PackageOf(pattern), pattern)
	}
}

func TestOtherClientsAreListedOnlyIfThePreferredOnesHaveNoMatch(t *testing.T) {
	s := suiteOf(t, map[string]string{"kafkacases": `"kafkacases/first"`, "pulsarcases": `"pulsarcases/second"`})
	s = s.WithLocation(repo.Location{Dir: s.Dir})

	found, err := queryOf(s, "second").Matching(t.Context(), franz)
	require.NoError(t, err)
	require.Equal(t, []string{"pulsarcases/second"}, namesOf(found.Cases))
	require.Equal(t, []string{"kafkacases/first", "pulsarcases/second"}, namesOf(found.Listing.Cases))

	all := queryOf(s, "")
	found, err = all.Matching(t.Context(), franz)
	require.NoError(t, err)
	require.Equal(t, []string{"kafkacases/first"}, namesOf(found.Listing.Cases))
	found, err = all.Matching(t.Context())
	require.NoError(t, err)
	require.Len(t, found.Cases, 2, "the preference of the call before must not last")
}

func TestNameThatATestComposesIsFoundInASecondListing(t *testing.T) {
	s := suiteOf(t, map[string]string{"composes": `"orders" + "/lost"`, "mentions": `"old-orders/kept"`})
	found, err := queryOf(s, "^orders/lost").Matching(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{"orders/lost"}, namesOf(found.Cases))

	// The base of a comparison has to be searched as widely, or the case would count as new.
	onBase, err := queryOf(s, "^orders/lost").Suite.ListIn(t.Context(), suite.Set{}, found.Listing)
	require.NoError(t, err)
	require.True(t, onBase.Cases.Named("orders/lost"))

	_, err = queryOf(s, "^orders/other").Matching(t.Context())
	require.ErrorAs(t, err, new(results.NothingError))
	require.EqualError(t, err, `--case "^orders/other" matches none of the 2 cases; faultgate list names them`)
}

func TestPackageThatDoesNotCompileMayHaveTheCase(t *testing.T) {
	s := suiteOf(t, map[string]string{"fine": `"fine/one"`, "broken": `undefinedName`})
	q := queryOf(s, "one")
	q.Search.SkipsUncompiled = true
	found, err := q.Matching(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{"fine/one"}, namesOf(found.Cases))
	require.ErrorContains(t, found.Listing.CompileError(), "example.com/suite/broken does not compile")

	// The command reports such a package in place of "nothing is selected", so an error comes with the listing.
	q.Kind = Sweeps
	found, err = q.Select(t.Context(), suite.Set{}, nil)
	require.ErrorAs(t, err, new(results.NothingError))
	require.Len(t, found.Listing.Uncompiled, 1)

	q.Pattern = regexp.MustCompile("two")
	_, err = q.Matching(t.Context())
	require.ErrorAs(t, err, new(results.EnvironmentError))
}

func TestCaseThatLearnsItsBrokerAsItRunsIsSelectedForAny(t *testing.T) {
	cases := results.Catalogue{
		{Case: "orders/inferred", Package: "example.com/orders", AnyClient: true},
		{Case: "orders/named", Package: "example.com/orders", AnyClient: true, Broker: "kafka"},
	}
	got, err := Query{}.narrow(cases, suite.Set{Brokers: []suite.Broker{{Name: "pulsar"}}})
	require.NoError(t, err)
	require.Equal(t, cases[:1], got)
}

func TestCasesAreNarrowedByKindClientAndBroker(t *testing.T) {
	const plain, sweep, explore = "kafkatxn/hanging", "kafkatest/sweep/franz-go", "kafkatest/explore/franz-go"
	const quota, unnamed = "pulsarquota/self-heal", "orders/lost"
	cases := results.Catalogue{
		{Case: plain, Client: franz, Broker: "kafka"},
		{Case: sweep, Client: franz, Broker: "kafka"},
		{Case: explore, Client: franz, Broker: "kafka"},
		{Case: quota, Client: pulsar, Broker: "pulsar"},
		{Case: unnamed, Client: franz, Package: "example.com/orders"},
	}
	client := func(module string) suite.Set { return suite.Set{Clients: []suite.ModuleVersion{{Module: module}}} }
	broker := func(name string) suite.Set { return suite.Set{Brokers: []suite.Broker{{Name: name}}} }
	for name, tt := range map[string]struct {
		kind         Kind
		set          suite.Set
		want         []string
		warning, err string
	}{
		"run":      {want: []string{plain, sweep, explore, quota, unnamed}},
		"sweep":    {kind: Sweeps, want: []string{sweep}},
		"explore":  {kind: Explorations, want: []string{explore}},
		"a client": {set: client(pulsar), want: []string{quota}},
		"a broker": {set: broker("pulsar"), want: []string{quota}, warning: "their broker is unknown: " + unnamed},

		"a client without a sweep": {kind: Sweeps, set: client(pulsar), err: "no case here is about " + pulsar},
		"a broker without a case":  {set: broker("rocketmq"), err: "no selected case tests a broker that --broker names"},
	} {
		t.Run(name, func(t *testing.T) {
			var stderr strings.Builder
			got, err := Query{Kind: tt.kind, Stderr: &stderr}.narrow(cases, tt.set)
			if tt.err != "" {
				require.ErrorContains(t, err, tt.err)
				return
			}
			require.NoError(t, err)
			require.Equal(t, tt.want, namesOf(got))
			require.Contains(t, stderr.String(), tt.warning)
		})
	}
}
