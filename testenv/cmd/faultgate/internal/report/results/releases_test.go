package results

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestFailureSaysFirstThatAnotherReleasePasses(t *testing.T) {
	const (
		client, broker, unknown = evidence.Client, evidence.Broker, evidence.Unknown

		byBroker = "the case passes with only the broker changed, to kafka 4 (2 of 2 runs), and fails with kafka 3 (1 run)"
		byClient = "the case passes with only the client changed, to sarama v2 (1 run), and fails with sarama v1 (1 run)"
		byEither = "the case passes with only the broker changed, to kafka 4 (1 run), or with only the client changed, " +
			"to sarama v2 (1 run), and fails with kafka 3, sarama v1 (1 run)"
	)
	const byOldBroker = "the case passes with only the broker changed, to kafka 2 (1 run), and fails with kafka 3 (1 run)"
	passes := func(client, broker string, changes ...func(*Cell)) Cell {
		c := Cell{Case: "p/c", Client: "github.com/IBM/sarama", ClientVersion: client, Broker: "kafka", BrokerVersion: broker}
		c.Verdict = evidence.Recovered
		for _, change := range changes {
			change(&c)
		}
		return c
	}
	fails := func(c *Cell) { c.Verdict = evidence.NotRecovered }
	missesFault := func(c *Cell) {
		c.Warnings = []evidence.FailedCheck{{Check: evidence.FaultMetCheck}}
		c.migrate()
	}
	newBroker, newClient := passes("v1", "4"), passes("v2", "3")
	oldBroker := passes("v1", "2")
	for name, tt := range map[string]struct {
		blamed evidence.Blame
		others []Cell
		want   string
		side   evidence.Blame
	}{
		"no side":               {unknown, []Cell{newBroker, newBroker}, "the broker: " + byBroker, broker},
		"no side, a regression": {unknown, []Cell{oldBroker}, "the broker: " + byOldBroker, broker},
		"no side, either":       {unknown, []Cell{newBroker, newClient}, byEither, unknown},
		"the client is cleared": {client, []Cell{newBroker, newBroker}, "the broker: " + byBroker, broker},
		"an older broker":       {client, []Cell{oldBroker}, byOldBroker, unknown},
		"the broker stays":      {broker, []Cell{newBroker, newBroker}, byBroker + "; broker: why", broker},
		"the broker is cleared": {broker, []Cell{newClient}, "the client: " + byClient, client},
		"the client stays":      {client, []Cell{newClient}, byClient + "; client: why", client},
		"either release":        {client, []Cell{newBroker, newClient}, byEither + "; client: why", client},
		"both have changed":     {client, []Cell{passes("v2", "4")}, "", client},
		"a flaky failure":       {client, []Cell{newBroker, passes("v1", "3")}, "", client},
		"a flaky pass":          {client, []Cell{newBroker, passes("v1", "4", fails)}, "", client},
		"a missed fault":        {client, []Cell{passes("v1", "4", missesFault)}, "", client},
		"another runtime":       {client, []Cell{passes("v1", "4", func(c *Cell) { c.Runtime = "container" })}, "", client},
	} {
		failed := passes("v1", "3", fails)
		failed.AtFault, failed.Reason = tt.blamed, "it stalls; why"
		if tt.blamed != unknown {
			failed.Reason += ": the " + string(tt.blamed) + " is at fault"
		}
		before := evidence.FailedCheck{Check: "c", Reason: failed.Reason, Responsible: string(tt.blamed) + ": why", Next: "-try-upgrades"}
		failed.FailedChecks = []evidence.FailedCheck{before}
		r := Report{Cells: append([]Cell{failed}, tt.others...)}
		r.CompareReleases()
		got, check := r.Cells[0], r.Cells[0].FailedChecks[0]
		assert.Equal(t, tt.side, got.AtFault, name)
		if tt.want == "" {
			assert.Equal(t, before, check, name)
			continue
		}
		assert.Equal(t, tt.want, check.Responsible, name)
		assert.Empty(t, check.Next, name)
		assert.Equal(t, got.Reason, check.Reason, name)
		if tt.side != tt.blamed {
			assert.NotContains(t, got.Reason, "at fault", name)
		}
	}
}

func TestProvenBugOfTheClientDoesNotBecomeTheBrokers(t *testing.T) {
	for name, check := range map[string]evidence.FailedCheck{
		"a known bug":            {Check: "c", Listed: true},
		"an unsupported request": {Check: "c", Symptom: evidence.Incompatible},
	} {
		failed := Cell{Case: "p/c", Broker: "kafka", BrokerVersion: "3", Verdict: evidence.NotRecovered, AtFault: evidence.Client}
		failed.FailedChecks = []evidence.FailedCheck{check}
		r := Report{Cells: []Cell{failed, {Case: "p/c", Broker: "kafka", BrokerVersion: "4", Verdict: evidence.Recovered}}}
		r.CompareReleases()
		assert.Equal(t, evidence.Unknown, r.Cells[0].AtFault, name)
	}
}

func TestSideIsUnknownIfEveryBrokerFailsAlike(t *testing.T) {
	fails := func(release, check string, isPresumed bool) Cell {
		const reason = "it stalls: the broker is at fault"
		return Cell{
			Case: "p/c", Broker: "pulsar", BrokerVersion: release, Verdict: evidence.NotRecovered, AtFault: evidence.Broker, Reason: reason,
			FailedChecks: []evidence.FailedCheck{{Check: check, Reason: reason, Presumed: isPresumed, Next: "-try-upgrades"}},
		}
	}
	old, recent := fails("3", "c", true), fails("4", "c", true)
	with := func(release string, v evidence.Verdict) Cell {
		return Cell{Case: "p/c", Broker: "pulsar", BrokerVersion: release, Verdict: v}
	}
	for name, tt := range map[string]struct {
		cells []Cell
		want  evidence.Blame
	}{
		"both fail":              {[]Cell{old, recent}, evidence.Unknown},
		"one release, twice":     {[]Cell{old, old}, evidence.Broker},
		"another check fails":    {[]Cell{old, fails("4", "d", true)}, evidence.Broker},
		"a third passes":         {[]Cell{old, recent, with("5", evidence.Recovered)}, evidence.Broker},
		"the other has no run":   {[]Cell{old, with("4", evidence.Environment)}, evidence.Broker},
		"the run has seen proof": {[]Cell{fails("3", "c", false), fails("4", "c", false)}, evidence.Broker},
	} {
		r := Report{Cells: tt.cells}
		r.CompareReleases()
		assert.Equal(t, tt.want, r.Cells[0].AtFault, name)
		if tt.want == evidence.Unknown {
			assert.Equal(t, evidence.Unknown, r.Cells[1].AtFault, name)
			assert.Contains(t, r.Cells[0].FailedChecks[0].Responsible, "in the same way with pulsar 3 and with pulsar 4; suspect the case")
			assert.NotContains(t, r.Cells[0].Reason, "at fault")
		}
	}
}
