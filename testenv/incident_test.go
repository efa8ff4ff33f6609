package testenv

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
)

func TestIncidentDerivesItsCase(t *testing.T) {
	const issue = "https://example.com/incidents/17"
	d, _ := scenario(t, func(tb testing.TB) { Incident(tb, issue, kgo.NewClient, Case{Claim: "it recovers"}) })
	want := map[string]string{"case": "testenv/double", "claim": "it recovers", "issue": issue, "client": "github.com/twmb/franz-go", "broker": "kafka"}
	assert.Subset(t, d.Attrs(), want)
	assert.Regexp(t, `^v1\.`, d.Attrs()["client_version"])

	d, _ = scenario(t, func(tb testing.TB) { Incident(tb, "", Program("kafkajs")) })
	assert.Equal(t, "kafkajs", d.Attrs()["client"])

	d, _ = scenario(t, func(tb testing.TB) { Incident(tb, issue, "sarama") })
	d.RequireVerdict(t, "environment")
	assert.Contains(t, d.Attrs()["reason"], "the client of Incident is a string")
}

func TestBeginTakesItsClientFromWhatTheCaseRuns(t *testing.T) {
	const own, library = "github.com/brokerfault/brokerfault/testenv", "github.com/twmb/franz-go"
	function := func(e *Env) {
		e.RunService(func(ctx context.Context) error {
			<-ctx.Done()
			return nil
		})
	}
	program := func(e *Env) { e.RunProgram(ProgramSpec{Command: []string{"sleep", "60"}}) }
	fault := func(e *Env) { e.Inject(Fault{Name: "a fault", Apply: succeeds, Bites: succeeds}) }
	for name, row := range map[string]struct {
		broker          string
		steps           []func(*Env)
		client, version string
	}{
		"nothing":                        {"kafka", nil, own, "^$"},
		"a function":                     {"kafka", []func(*Env){function}, library, `^v1\.`},
		"its own steps":                  {"kafka", []func(*Env){fault}, library, `^v1\.`},
		"a function without a library":   {"rocketmq", []func(*Env){function}, own, "^unversioned$"},
		"a program":                      {"kafka", []func(*Env){program, fault}, "sleep", "^$"},
		"a program, and then a function": {"kafka", []func(*Env){program, function}, library, `^v1\.`},
		"a function, and then a program": {"kafka", []func(*Env){function, program}, library, `^v1\.`},
	} {
		d, _ := scenario(t, func(tb testing.TB) {
			e := Begin(tb, Case{Broker: row.broker})
			for _, step := range row.steps {
				step(e)
			}
		})
		assert.Subset(t, d.Attrs(), map[string]string{"case": "testenv/double", "client": row.client}, name)
		assert.Regexp(t, row.version, d.Attrs()["client_version"], name)
	}
}

func TestNameOfATestBecomesWords(t *testing.T) {
	for name, want := range map[string]string{
		"TestScalerFollowsItsCoordinator": "scaler follows its coordinator",
		"TestSendsAfterATLSRenewal":       "sends after atls renewal",
		"TestBrokerIsKilledInARow/acks=1": "broker is killed in a row acks 1",
		"TestKeepsIDsOfS3Objects":         "keeps ids of s3 objects",
		"Test_lost_order#01":              "lost order 01",
		"Test":                            "test",
	} {
		assert.Equal(t, want, strings.Join(wordsOf(name), " "), name)
	}
}

func TestSecondClusterHasItsOwnNameAndNoSecondSetting(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		p := lease.Plan{Version: "1", Setting: "BROKERFAULT_ECHO=1"}
		first, second := adopt(e.holder, "echo", p), adopt(e.holder, "echo", p)
		assert.Equal(t, "the links to echo are cut", first.Cut().Name)
		assert.Equal(t, "the links to echo (cluster 2) are cut", second.Cut().Name)
		assert.Equal(t, 1, strings.Count(e.record.Replay(), "BROKERFAULT_ECHO"))
	})
	d.RequireVerdict(t, "environment")
}

func TestVerdictNamesTheWrapperBesideItsLibrary(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := Incident(tb, "", Client{Module: "example.com/orders/bus", Symbol: times}, Case{Broker: "kafka", NoFault: true})
		e.Witness("a fresh bus sends", succeeds)
		e.Check("the bus sends", times)
	})
	assert.Contains(t, d.Text(), "the client, which is example.com/orders/bus, its library franz-go, or the code that calls it")
}
