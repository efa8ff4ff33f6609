package experiment

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

const franz, sarama, oldSarama = "github.com/twmb/franz-go", "github.com/IBM/sarama", "github.com/Shopify/sarama"

var products = findings.Database{
	{Module: franz, Broker: "Kafka", Recommended: "v1.22.4"},
	{Module: sarama, Broker: "Kafka", Recommended: "v1.62.0"},
	{Broker: "Kafka", Recommended: "4.4.0"},
}

// change modifies the cell of a run. By default, the cell fails as it does before any upgrade.
type change = func(*results.Cell)

func fails(*results.Cell)    {}
func passes(c *results.Cell) { c.Verdict, c.FailedChecks = evidence.Recovered, nil }

func has(v evidence.Verdict, reason string) change {
	return func(c *results.Cell) { c.Verdict, c.Reason, c.FailedChecks = v, reason, nil }
}

func failsAt(checks ...evidence.FailedCheck) change {
	return func(c *results.Cell) { c.FailedChecks = checks }
}

// scripted fakes the runs of a case. today sets the current versions; withClient and withBroker apply after the
// respective upgrade.
func scripted(today, withClient, withBroker change) func(suite.Set) *results.Report {
	return func(set suite.Set) *results.Report {
		c := results.Cell{
			Client: franz, ClientVersion: "v1.20.7", Broker: "kafka", BrokerVersion: "3.9.2", Verdict: evidence.NotRecovered,
			FailedChecks: []evidence.FailedCheck{{Check: "topic/no-loss", Symptom: evidence.Loss}},
		}
		today(&c)
		for _, client := range set.Clients {
			if c.BuiltOn == "" {
				c.ClientVersion = client.Version
			} else {
				c.BuiltOn = client.Module + " " + client.Version
			}
			withClient(&c)
		}
		for _, b := range set.Brokers {
			c.BrokerVersion = b.Version
			withBroker(&c)
		}
		return &results.Report{Cells: []results.Cell{c}}
	}
}

// repeating returns a runner that, with failFast, stops after any run in which a test does not pass.
func repeating(once func(suite.Set) *results.Report) Runner {
	return func(set suite.Set, n int, failFast bool) *results.Report {
		all := results.NewReport()
		for range n {
			all.Add(once(set))
			if failFast && slices.ContainsFunc(all.Cells, func(c results.Cell) bool { return c.Verdict != evidence.Recovered }) {
				break
			}
		}
		return all
	}
}

func TestExperimentSaysOnlyWhatItsRunsHaveShown(t *testing.T) {
	client := func(module, version string) change {
		return func(c *results.Cell) { c.Client, c.ClientVersion = module, version }
	}
	broker := func(version string) change { return func(c *results.Cell) { c.BrokerVersion = version } }
	wrapper := func(c *results.Cell) {
		c.Client, c.ClientVersion, c.BuiltOn = "example.com/bus", "unversioned", franz+" v1.20.7"
	}
	known := evidence.FailedCheck{Check: "client/released", Listed: true}
	stall := evidence.FailedCheck{Check: "topic/no-loss", Symptom: evidence.Stall}
	other := evidence.FailedCheck{Check: "client/starts"}
	for name, tt := range map[string]struct {
		today, withClient, withBroker change
		want                          results.Conclusion
		runs                          int
		// says is a part of the versions or the remarks of the upgrades.
		says string
	}{
		"a bug of the client":  {fails, passes, fails, results.ClientEndsIt, 6, "franz-go v1.22.4"},
		"a bug of the broker":  {fails, fails, passes, results.BrokerEndsIt, 6, "kafka 4.4.0"},
		"a bug of the service": {fails, fails, fails, results.NeitherEndsIt, 4, ""},
		"a wrapper":            {wrapper, passes, fails, results.ClientEndsIt, 6, "franz-go v1.22.4"},
		"a fork":               {client(franz, "example.com/fork@v1.23.0"), passes, passes, results.EitherEndsIt, 8, "franz-go v1.22.4"},
		"an image":             {broker("3.9.2 (acme/kafka:7)"), fails, passes, results.BrokerEndsIt, 6, "kafka 4.4.0"},
		"no failure":           {passes, fails, fails, results.CannotTell, 10, ""},

		"a current client":   {client(franz, "v1.22.4"), passes, fails, results.NeitherEndsIt, 3, "v1.22.4 is the recommended version"},
		"a newer client":     {client(franz, "v1.23.0"), passes, fails, results.NeitherEndsIt, 3, "newer than the recommended v1.22.4"},
		"a newer broker":     {broker("4.10.0"), fails, passes, results.NeitherEndsIt, 3, "newer than the recommended 4.4.0"},
		"no client":          {client("", ""), passes, passes, results.BrokerEndsIt, 5, "no client is under test"},
		"an unknown client":  {client("consumer.py", ""), passes, fails, results.CannotTell, 3, "no recommended version of consumer.py"},
		"an attached broker": {broker("attached"), fails, passes, results.CannotTell, 3, "attaches to a broker"},
		"a pinned broker":    {fails, fails, broker("3.9.2"), results.CannotTell, 4, "pins its broker's version"},
		"a pinned broker that passes by chance": {
			fails, fails, func(c *results.Cell) { passes(c); broker("3.9.2")(c) }, results.CannotTell, 6, "pins its broker",
		},
		"a client that stays": {fails, client(franz, "v1.20.7"), fails, results.CannotTell, 4, "not built with franz-go v1.22.4"},

		"a fix under the former path":  {client(oldSarama, "v1.37.2"), passes, fails, results.ClientEndsIt, 6, "sarama v1.38.1"},
		"no fix under the former path": {client(oldSarama, "v1.37.2"), fails, fails, results.CannotTell, 4, "need imports of " + sarama},
		"that path's last release":     {client(oldSarama, "v1.38.1"), passes, fails, results.CannotTell, 3, "need imports of " + sarama},

		"a skipped upgrade":  {fails, fails, has(evidence.NotRun, "no ZooKeeper"), results.CannotTell, 4, "skipped: no ZooKeeper"},
		"no verdict":         {fails, fails, has(evidence.Environment, "the disk is full"), results.CannotTell, 5, "the disk is full"},
		"another failure":    {fails, failsAt(other), fails, results.CannotTell, 5, "another check failed: client/starts"},
		"a crash":            {fails, has(evidence.NotRecovered, "it crashed"), fails, results.CannotTell, 5, "another check failed"},
		"another symptom":    {fails, failsAt(stall), fails, results.NeitherEndsIt, 4, ""},
		"a known bug stays":  {failsAt(known, stall), failsAt(known), fails, results.ClientEndsIt, 6, ""},
		"only a known bug":   {failsAt(known), failsAt(known), passes, results.BrokerEndsIt, 6, ""},
		"a new listed check": {fails, failsAt(known), fails, results.CannotTell, 5, "another check failed: client/released"},
	} {
		r, _ := Run(products, nil, suite.Set{}, repeating(scripted(tt.today, tt.withClient, tt.withBroker)))
		assert.Equal(t, tt.want, r.Experiment.Conclusion, name)
		assert.Len(t, r.Cells, tt.runs, name)
		var said string
		for _, a := range []results.Attempt{r.Experiment.Client, r.Experiment.Broker} {
			said += cmp.Or(a.NoUpgrade, a.NotTested, a.Doubt, a.Versions) + "\n"
		}
		assert.Contains(t, said, tt.says, name)
	}
}

func TestUpgradeDoesNotPassWhileTheTestThatFailedIsSkipped(t *testing.T) {
	once := scripted(fails, fails, has(evidence.NotRun, "the client sends no such request"))
	r, _ := Run(products, nil, suite.Set{}, repeating(func(set suite.Set) *results.Report {
		r := once(set)
		baseline := r.Cells[0]
		baseline.Test = "TestBaseline"
		passes(&baseline)
		r.Cells = append(r.Cells, baseline)
		return r
	}))
	assert.Equal(t, results.CannotTell, r.Experiment.Conclusion)
	assert.Zero(t, r.Experiment.Broker.Passed)
}

func TestEachRepetitionOfAFlakyCaseCountsOnce(t *testing.T) {
	runs := 0
	everySecond := func(c *results.Cell) {
		if runs++; runs%2 == 1 {
			passes(c)
		}
	}
	r, _ := Run(products, nil, suite.Set{}, repeating(scripted(everySecond, passes, fails)))
	assert.Equal(t, results.Attempt{Versions: "franz-go v1.20.7, kafka 3.9.2", Failed: 3, Passed: 3}, r.Experiment.Today)
	assert.Equal(t, results.Attempt{Versions: "franz-go v1.22.4", Passed: 12}, r.Experiment.Client)
	assert.Equal(t, results.ClientEndsIt, r.Experiment.Conclusion)
}

func TestInterruptedExperimentHasNoConclusion(t *testing.T) {
	once := scripted(fails, passes, fails)
	r, ending := Run(products, nil, suite.Set{}, repeating(func(set suite.Set) *results.Report {
		r := once(set)
		r.Interrupted = len(set.Brokers) > 0
		return r
	}))
	assert.Equal(t, results.CannotTell, r.Experiment.Conclusion)
	assert.Zero(t, r.Experiment.Broker.Failed)
	assert.Empty(t, ending)
}

func TestUpgradeChangesOnlyItsOwnSide(t *testing.T) {
	codec := suite.ModuleVersion{Module: "github.com/klauspost/compress", Version: "v1.17.0"}
	today := suite.Set{
		Clients:      []suite.ModuleVersion{{Module: franz, Version: "v1.20.7"}, {Module: franz + "/pkg/kmsg", Version: "v1.12.0"}},
		Dependencies: []suite.ModuleVersion{codec}, Brokers: []suite.Broker{{Name: "kafka", Version: "3.5.1"}},
	}
	withClient, withBroker := today, today
	withClient.Clients = []suite.ModuleVersion{{Module: franz, Version: "v1.22.4"}}
	withBroker.Brokers = []suite.Broker{{Name: "kafka", Version: "4.4.0"}}
	assert.Equal(t, withClient, Upgrade{Side: Client, Name: franz, To: "v1.22.4"}.applyTo(today))
	assert.Equal(t, withBroker, Upgrade{Side: Broker, Name: "kafka", To: "4.4.0"}.applyTo(today))
	assert.Equal(t, "3.5.1", today.Brokers[0].Version)
}

func TestVersionedWrapperIsUpgradedToo(t *testing.T) {
	const bus = "example.com/bus/v3"
	for name, tt := range map[string]struct {
		// latest is empty if the releases cannot be listed. fixes is the module whose upgrade ends the failure.
		latest, fixes string
		want          results.Conclusion
		wrapper       results.Attempt
	}{
		"its next release has the fix": {"v3.0.1", bus, results.WrapperEndsIt, results.Attempt{Versions: "bus v3.0.1", Passed: 3}},
		"its library has the fix":      {"v3.0.1", franz, results.ClientEndsIt, results.Attempt{Versions: "bus v3.0.1", Failed: 1}},
		"nothing has a fix":            {"v3.0.1", "", results.NeitherEndsIt, results.Attempt{Versions: "bus v3.0.1", Failed: 1}},
		"it is current": {
			"v3.0.0", bus, results.NeitherEndsIt, results.Attempt{NoUpgrade: "no release after bus v3.0.0 was found"},
		},
		"its releases are unknown": {"", bus, results.CannotTell, results.Attempt{
			NotTested: "its latest release is unknown, so try one with -client " + bus + "=VERSION",
		}},
	} {
		latest := func(string) (string, error) {
			if tt.latest == "" {
				return "", errors.New("no proxy")
			}
			return tt.latest, nil
		}
		r, ending := Run(products, latest, suite.Set{}, repeating(func(set suite.Set) *results.Report {
			r := scripted(fails, fails, fails)(suite.Set{Brokers: set.Brokers})
			c := &r.Cells[0]
			c.Client, c.ClientVersion, c.BuiltOn = bus, "v3.0.0", franz+" v1.20.7"
			for _, upgraded := range set.Clients {
				if upgraded.Module == bus {
					c.ClientVersion = upgraded.Version
				} else {
					c.BuiltOn = franz + " " + upgraded.Version
				}
				if upgraded.Module == tt.fixes {
					passes(c)
				}
			}
			return r
		}))
		assert.Equal(t, tt.want, r.Experiment.Conclusion, name)
		assert.Equal(t, tt.wrapper, r.Experiment.Wrapper, name)
		assert.Equal(t, tt.want == results.WrapperEndsIt, slices.ContainsFunc(ending, func(u Upgrade) bool { return u.Name == bus }), name)
	}
}

func TestExperimentRetractsABlameThatItContradicts(t *testing.T) {
	for name, tt := range map[string]struct {
		blamed                 evidence.Blame
		withClient, withBroker change
		want                   evidence.Blame
	}{
		"the client, and the broker has the fix": {evidence.Client, fails, passes, evidence.Broker},
		"the broker, and the client has the fix": {evidence.Broker, passes, fails, evidence.Client},
		"the client, which has the fix":          {evidence.Client, passes, fails, evidence.Client},
		"the client, and both have a fix":        {evidence.Client, passes, passes, evidence.Client},
		"the client, and nothing has a fix":      {evidence.Client, fails, fails, evidence.Client},
	} {
		blames := func(c *results.Cell) {
			c.AtFault, c.Reason = tt.blamed, "it stalls: the "+string(tt.blamed)+" is at fault"
			c.FailedChecks[0].Reason, c.FailedChecks[0].Responsible = c.Reason, string(tt.blamed)
		}
		r, _ := Run(products, nil, suite.Set{}, repeating(scripted(blames, tt.withClient, tt.withBroker)))
		got := r.Cells[0]
		assert.Equal(t, tt.want, got.AtFault, name)
		said := got.FailedChecks[0].Responsible
		const passes = `passes with only the \w+ changed, to .* \(3 of 3 runs\), and fails with .* \(2 of 2 runs\)`
		assert.Regexp(t, `^(the \w+: )?the case (`+passes+`|also fails)`, said)
		assert.Equal(t, tt.want == tt.blamed, strings.HasSuffix(said, "; "+string(tt.blamed)), name)
		assert.Equal(t, got.Reason, got.FailedChecks[0].Reason, name)
	}
}
