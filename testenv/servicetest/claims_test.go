package servicetest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

var buildForward = sync.OnceValues(func() (string, error) {
	dir, err := testenv.ProcessDir()
	if err != nil {
		return "", err
	}
	program := filepath.Join(dir, "forward")
	if out, err := exec.Command("go", "build", "-ldflags=-w", "-o", program, "./testdata/forward").CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return program, nil
})

// forward returns the program in testdata as a service. Later flags override earlier ones.
func forward(t testing.TB, broker, in, out string, flags ...string) Service {
	t.Helper()
	program, err := buildForward()
	require.NoError(t, err)
	s := Service{Broker: broker, In: cmp.Or(in, "orders"), Out: cmp.Or(out, "billed"), Outage: 10 * time.Second}
	s.Command = []string{program, "-kind=" + broker, "-brokers={brokers}", "-group={group}", "-dir={dir}"}
	if s.In != "stdin" {
		s.Command = append(s.Command, "-in={in}")
	}
	if s.Out != "stdout" && !strings.HasPrefix(s.Out, "command:") {
		s.Command = append(s.Command, "-out={out}")
	}
	s.Command = append(s.Command, flags...)
	return s
}

func full() bool { return os.Getenv("BROKERFAULT_PROFILE") == "full" }

// expectation is a variant of the service with its result in one claim.
type expectation struct {
	name, claim      string
	broker, in, out  string
	flags            []string
	adjust           func(*Service)
	fails, cause     string // fails is the first failed check, as "loss in consumer/complete"
	then             string // a further failed check
	mistake, setting string // mistake is in the reason for "environment"; setting is in the details of "recovered"
	says             string // a part of the reason for a failure
	reports          string // a pattern of the attributes of a claim that holds
	logs             string // a part of the log of a claim that holds
	green            bool   // the test passes although a check fails
	database         bool   // the service writes to a server, whose rows the output command prints
	full             bool
}

func bug(name string) []string { return []string{"-bug=" + name} }

func filters(s *Service) { s.Filters, s.Recovery = true, 30*time.Second }

// sameCount compares the counter's latest total with the number of accepted messages.
const sameCount = `n=$(grep -o 'total [0-9]*' {output} | cut -c7- | sort -n | tail -1); echo counted $n; [ "$n" -eq $(wc -l) ]`

func verified(command string) func(*Service) { return func(s *Service) { s.Verify = command } }

// merging is verified for a service that is declared to omit IDs.
func merging(command string) func(*Service) {
	return func(s *Service) {
		s.Verify = command
		s.Filters = true
	}
}

// onlyVerified replaces the output command by a verify command that looks for each ID in what it prints.
func onlyVerified(s *Service) {
	s.Verify = `! cut -d'"' -f4 | grep -vxF "$(` + strings.TrimPrefix(s.Out, "command:") + ` | grep -o '[0-9]\{15\}'; echo none)"`
	s.Out = ""
}

func secured(auth string, tls bool, flags ...string) func(*Service) {
	return func(s *Service) { s.Auth, s.TLS, s.Command = auth, tls, append(s.Command, flags...) }
}

var scramOverTLS = secured("scram-sha-512", true, "-ca={ca}", "-user={user}", "-secret={password}")

func accept(check string) func(*Service) {
	return func(s *Service) { s.Accepted = []Accepted{{Check: check, Reason: "it is known"}} }
}

const (
	endpointURL = "http://127.0.0.1:{port}/orders"
	lost        = "loss in consumer/complete"
)

var expectations = []expectation{
	{name: "topics", claim: "sigkill", setting: `"acks":"all"`},
	{name: "no group", claim: "sigkill", flags: []string{"-group="}, logs: "the service uses no group"},
	{name: "second instance, stdout", claim: "second-instance", out: "stdout", setting: `"session timeout":"6s"`},
	{name: "group that is not named", claim: "second-instance", adjust: func(s *Service) { s.Command[3] = "-group=fixed" }},
	{name: "HTTP input", claim: "sigterm", in: endpointURL},
	{name: "stdin", claim: "start-during-outage", in: "stdin", adjust: func(s *Service) { s.Ordered, s.ExactlyOnce = true, true }},
	{name: "file", claim: "sigkill-during-outage", out: "file:{dir}/out-{instance}", adjust: func(s *Service) { s.Ordered = true }},
	{name: "callback", claim: "writes-rejected", out: "http"},
	{name: "command", claim: "service-paused", out: "command:cat {dir}/rows", flags: []string{"-out={dir}/rows"}},

	{name: "two inputs and a router", claim: "sigkill-during-outage", flags: []string{"-in={in},{in2}", "-sevens={out2}"}, adjust: func(s *Service) {
		s.MoreIn, s.MoreOut, s.Ordered = []string{"refunds"}, []string{"review"}, true
	}},
	{name: "dead letters", claim: "sigterm", flags: []string{"-sevens={dead_letter}"}, adjust: func(s *Service) { s.DeadLetter = "failed" }},
	{name: "filter", claim: "sigkill-during-outage", flags: []string{"-sevens=drop"}, adjust: filters},
	{name: "full batches", claim: "sigkill", flags: []string{"-batch=100"}, full: true},
	{name: "slow", claim: "sigkill", flags: []string{"-each=500ms"}, full: true},
	{name: "ID in a header", claim: "sigterm", flags: []string{"-header"}, adjust: func(s *Service) {
		s.Message = "order"
		s.Headers = []string{"id={id}"}
	}},
	{name: "quiet start", claim: "responses-lost", flags: []string{"-delay=12s"}},
	{name: "readiness URL", claim: "responses-lost", in: endpointURL, flags: []string{"-delay=2s"}, adjust: func(s *Service) { s.Ready = endpointURL + "/ready" }},
	{
		name: "start during a read", claim: "outage", flags: []string{"-delay=1s", "-out={dir}/rows"},
		out: "command:[ -s {dir}/rows ] || sleep 8; cat {dir}/rows",
	},
	{name: "group with a suffix", claim: "second-instance", flags: []string{"-group={group}-server"}},
	{name: "request and reply", claim: "responses-lost", out: "{in}.reply", flags: []string{"-out=unused", "-reply"}, adjust: func(s *Service) {
		s.Headers = []string{"reply-to={out}"}
	}},
	{name: "still retrying", claim: "writes-rejected", reports: evidence.StillRetrying},
	{
		name: "retry topic", claim: "writes-rejected", out: "http", flags: []string{"-retries={in}-2"},
		fails: lost, cause: "detour through {in}-2",
	},
	{name: "both outages", claim: "outage", adjust: func(s *Service) { s.Outage = 11 * time.Second }, reports: `(?s)"name":"[^"]*for 11s".*"name":"[^"]*for 10s"`},
	{name: "counter", claim: "outage", flags: []string{"-count"}, adjust: filters, mistake: "the service merges messages"},
	{name: "counter with verify", claim: "sigkill-during-outage", flags: []string{"-count"}, adjust: merging(sameCount),
		reports: evidence.OnlyVerified},
	{name: "missing IDs beside verify", claim: "sigterm", flags: []string{"-count"}, mistake: "add -filters", adjust: func(s *Service) {
		s.Verify = sameCount
		s.Recovery = 15 * time.Second
	}},
	{name: "counter that forgets", claim: "sigkill-during-outage", flags: append(bug("forgets"), "-count"), adjust: merging(sameCount),
		fails: "violation in service/state", says: "accepted messages: counted"},
	{name: "verify without an output", claim: "sigkill-during-outage", out: "command:", flags: []string{"-out={dir}/rows"}, adjust: func(s *Service) {
		s.Out, s.Verify = "", `for id in $(cut -d'"' -f4); do grep -q $id {dir}/rows || exit; done`
	}},
	{name: "verify beside IDs, HTTP input", claim: "sigterm", in: endpointURL,
		adjust: verified(`[ -f {uncertain} ] && ! cut -d'"' -f4 | grep -vxF "$(grep -o '[0-9]\{15\}' {output})"`)},
	{name: "verify beside IDs that cannot fail", claim: "sigterm", adjust: verified("true"), reports: evidence.VerifyIgnoresLoss},
	{name: "verify that cannot fail", claim: "outage", flags: []string{"-count"}, adjust: merging("true"),
		mistake: "messages that were never sent"},
	{name: "accepted stall", claim: "outage", flags: bug("ends-silently"), fails: "stall in service/resumes", adjust: accept("service/resumes"), green: true},
	{name: "other failure accepted", claim: "outage", flags: bug("ends-silently"), fails: "stall in service/resumes", adjust: accept("output/no-loss")},

	{name: "filter that commits first", claim: "sigkill", flags: append(bug("commits-first"), "-sevens=drop"), adjust: filters, fails: lost, cause: "early commit"},
	{name: "hang after an outage", claim: "sigterm-during-outage", flags: bug("ignores-sigterm"), fails: "stall in service/exits", adjust: func(s *Service) { s.Grace = 2 * time.Second },
		says: "after the healing; its process does not exit, which no fault excuses: the client is at fault"},
	{name: "commit before write", claim: "sigkill", flags: bug("commits-first"),
		fails: lost, cause: "early commit", says: "had not handled them when it was killed"},
	{name: "commit before write to a file", claim: "sigkill", out: "file:{dir}/out", flags: bug("commits-first"), fails: lost, cause: "early commit"},
	{name: "commit on a slow timer", claim: "sigkill", flags: bug("timer-commits"), fails: lost, cause: "early commit", full: true},
	{name: "commit once a minute", claim: "sigkill", flags: append(bug("timer-commits"), "-commit-every=1m"), fails: lost,
		cause: "early commit", full: true},
	{name: "no flush at SIGTERM", claim: "sigterm", flags: bug("no-flush"), fails: lost, cause: "early commit"},
	{name: "failed record dropped", claim: "writes-rejected", flags: bug("drops-failed"), fails: lost, cause: "dropped write"},
	{name: "2xx before write", claim: "sigkill", in: endpointURL, flags: bug("accepts-first"), fails: lost, cause: "early acknowledgement"},
	{name: "file truncated at start", claim: "sigkill-during-outage", out: "file:{dir}/out", flags: bug("truncates"), fails: lost},
	{name: "consumer ends silently", claim: "outage", flags: bug("ends-silently"), fails: "stall in service/resumes"},
	{name: "SIGTERM ignored", claim: "sigterm", flags: bug("ignores-sigterm"), fails: "stall in service/exits", adjust: func(s *Service) { s.Grace = 2 * time.Second }},
	{name: "stale lock", claim: "sigkill-during-outage", flags: bug("stale-lock"), fails: "violation in service/stays-up", adjust: func(s *Service) { s.Recovery = 0 }},
	{name: "connection leak", claim: "short-outages", flags: bug("leaks"), fails: "violation in resources/bounded"},
	{name: "duplicates", claim: "sigkill", flags: bug("no-commit"),
		fails: "duplicates in consumer/no-replay", adjust: func(s *Service) { s.ExactlyOnce = true }},
	{name: "reordering", claim: "responses-lost", flags: bug("reorders"),
		fails: "order in consumer/order", adjust: func(s *Service) { s.Ordered = true }},
	{name: "retry storm", claim: "start-during-outage", flags: bug("storms"), fails: "violation in retries/back-off", full: true},
	{name: "many loops that retry", claim: "outage", flags: bug("hurries"), fails: "violation in retries/back-off", full: true},
	{name: "acks=1", claim: "leader-killed", flags: bug("acks-1"), fails: lost, cause: "acks=1", full: true},
	{name: "kept until a restart", claim: "writes-rejected", out: "http", flags: bug("keeps-failed"), fails: "stall in consumer/complete",
		says: "only after a restart", adjust: accept("output/no-loss")},
	{name: "accepted loss", claim: "sigterm", flags: bug("no-flush"), fails: lost, cause: "early commit",
		adjust: accept("output/no-loss"), green: true},
	{name: "leak beside an accepted failure", claim: "short-outages", flags: append(bug("reorders"), "-batch=6", "-also=leaks"),
		fails: "order in consumer/order", then: "violation in resources/bounded", adjust: func(s *Service) {
			s.Ordered = true
			accept("output/order")(s)
		}},
	{name: "storm beside an accepted failure", claim: "outage", flags: append(bug("reorders"), "-batch=6", "-also=hurries"),
		fails: "order in consumer/order", then: "violation in retries/back-off", full: true, adjust: func(s *Service) {
			s.Ordered = true
			accept("output/order")(s)
		}},
	{name: "commit before write to stdout", claim: "sigkill", out: "stdout", flags: bug("commits-first"),
		fails: lost, cause: "early commit"},
	{name: "nothing to hold", claim: "sigkill", out: "file:{dir}/out", adjust: accept("output/no-loss"),
		mistake: `add {Check: "untested/early-commit"`},
	{name: "nothing to hold, accepted", claim: "sigkill", out: "file:{dir}/out", adjust: accept("untested/early-commit"),
		reports: evidence.NothingHeld},
	{name: "outage too short", claim: "writes-rejected", flags: []string{"-library=librdkafka"}, adjust: accept("untested/early-commit"),
		mistake: `set -outage 310s; to pass without this check, add {Check: "untested/dropped-write"`},
	{name: "outage too short, accepted", claim: "writes-rejected", flags: []string{"-library=librdkafka"},
		adjust: accept("untested/dropped-write"), reports: evidence.OutageNeeded},

	{name: "database, kill", claim: "sigkill", database: true},
	{name: "database, writes fail", claim: "writes-rejected", database: true, reports: evidence.OnlyUnreachable},
	{name: "database, outage", claim: "outage", database: true, logs: "the link to the database is cut"},
	{name: "database, lost responses", claim: "responses-lost", database: true, logs: "requests to the database are lost"},
	{name: "database, commit before write", claim: "sigkill", database: true, flags: bug("commits-first"), fails: lost,
		cause: "early commit", says: "had not handled them when it was killed"},
	{name: "database, failed write dropped", claim: "writes-rejected", database: true, flags: bug("drops-failed"), fails: lost,
		cause: "dropped write"},
	{name: "database, failed COMMIT ignored", claim: "responses-lost", database: true, flags: bug("ignores-commit"), fails: lost,
		cause: "dropped write"},
	{name: "database and verify", claim: "responses-lost", database: true, adjust: onlyVerified},
	{name: "database and verify, commit before write", claim: "sigkill", database: true, flags: bug("commits-first"),
		adjust: onlyVerified, fails: "violation in service/state"},
	{name: "database and verify, commit on a slow timer", claim: "sigkill", database: true, flags: bug("timer-commits"),
		adjust: onlyVerified, fails: "violation in service/state", full: true},
	{name: "database that is bypassed", claim: "sigkill", database: true, mistake: "has not connected to {database}",
		adjust: func(s *Service) { s.Command = append(s.Command, "-out=db://"+s.Database) }},

	{name: "exit", claim: "outage", flags: []string{"-region=eu"},
		mistake: `exited by itself (exit status 2); its log begins with "flag provided but not defined`},
	{name: "no connection", claim: "outage", flags: bug("waits"), mistake: "the service has not connected to 127.0.0.1:", adjust: func(s *Service) { s.Startup = 3 * time.Second }},
	{
		name: "output without the broker", claim: "outage", in: endpointURL, out: "file:{dir}/out",
		mistake: "not through the broker of the test",
	},
	// Its first output takes longer than half of its recovery.
	{name: "gaps", claim: "outage", flags: []string{"-sevens=drop", "-warm-up=4s"}, mistake: "or use -filters",
		adjust: func(s *Service) { s.Recovery = 5 * time.Second }},
	{name: "other topic", claim: "outage", flags: []string{"-in=invoices"}, mistake: `the service uses the topics ["invoices"], but not "orders-`},
	{name: "other group", claim: "outage", flags: []string{"-group=audit"}, mistake: `the service uses the group "audit", not "service-`},
	{name: "no ID", claim: "outage", flags: bug("drops-id"), mistake: `the latest is "done`},

	{name: "TLS and SCRAM, commit before write", claim: "sigkill", flags: bug("commits-first"), adjust: scramOverTLS, fails: lost, cause: "early commit", full: true},
	{name: "TLS and SCRAM, new password", claim: "credentials-rotated", adjust: scramOverTLS, full: true},
	{name: "TLS with a client certificate", claim: "certificate-renewed", full: true,
		adjust: secured("certificate", true, "-ca={ca}", "-cert={client_cert}", "-key={client_key}")},
	{name: "SASL that the broker lacks", claim: "outage", flags: []string{"-user=a", "-secret=b"}, mistake: "name its mechanism with -auth"},
	{name: "Pulsar, TLS and new token", broker: "pulsar", claim: "credentials-rotated", adjust: secured("token", true, "-ca={ca}", "-secret={token}"), full: true},
	{name: "Pulsar, new certificate", broker: "pulsar", claim: "certificate-renewed", adjust: secured("token", true, "-ca={ca}", "-secret={token}"), full: true},
	{name: "RocketMQ, new key", broker: "rocketmq", claim: "credentials-rotated", adjust: secured("keys", false, "-user={user}", "-secret={password}"), full: true},

	{name: "Pulsar", broker: "pulsar", claim: "sigkill", setting: `"subscription type":"Shared"`, full: true},
	{name: "Pulsar, schema", broker: "pulsar", claim: "sigkill-during-outage", out: "stdout", flags: []string{"-schema", "-delay=4s"}, full: true},
	{name: "Pulsar, acknowledgement before write", broker: "pulsar", claim: "sigkill", flags: bug("commits-first"),
		fails: lost, cause: "early commit", full: true},
	{name: "Pulsar, failed record dropped", broker: "pulsar", claim: "outage", flags: bug("drops-failed"), fails: lost, cause: "dropped write", full: true},
	{name: "RocketMQ", broker: "rocketmq", claim: "sigkill", full: true},
	{name: "RocketMQ, commit before write", broker: "rocketmq", claim: "sigkill", flags: bug("commits-first"), fails: lost, full: true},
	{name: "RocketMQ, in order", broker: "rocketmq", claim: "outage", adjust: func(s *Service) { s.Ordered = true }, full: true},
}

// TestEachServiceGetsItsVerdict runs the variants concurrently, so that they share a broker. It limits their number, because
// a service's pauses between its retries cannot be measured on an overloaded machine.
func TestEachServiceGetsItsVerdict(t *testing.T) {
	tier.Harness(t)
	var running errgroup.Group
	running.SetLimit(8 * runtime.GOMAXPROCS(0))
	for _, e := range expectations {
		if !e.full || full() {
			running.Go(func() error {
				t.Run(e.name, e.test)
				return nil
			})
		}
	}
	_ = running.Wait() // The subtests report their own failures.
}

var citedMessage = regexp.MustCompile(`message:? +#(\d+)(?: \(|,)`)

func (e expectation) test(t *testing.T) {
	service := forward(t, cmp.Or(e.broker, "kafka"), e.in, e.out, e.flags...)
	if e.database {
		address, rows := startDatabase(t)
		service = forward(t, "kafka", "", "command:cat "+rows, append(e.flags, "-out=db://{database}")...)
		service.Database = address
	}
	if e.fails != "" && !full() && e.fails != "stall in service/exits" { // A failure waits for the whole limit.
		service.Recovery = 30 * time.Second
	}
	if e.adjust != nil {
		e.adjust(&service)
	}
	s, err := service.parse()
	require.NoError(t, err)
	test := testdouble.Subtest(t, "verdict", func(d *testdouble.T) {
		d.MayFail = true
		s.test(d, claims[slices.Index(namesOf(claims), e.claim)], true, func() {})
	})
	attrs := test.Attrs()
	switch {
	case e.mistake != "":
		assert.Equal(t, "environment", attrs["verdict"])
		assert.Contains(t, attrs["reason"], e.mistake)
	case e.fails != "":
		require.NotEqual(t, "recovered", attrs["verdict"], "the bug went unnoticed")
		var failed []evidence.FailedCheck
		require.NoError(t, json.Unmarshal([]byte(attrs["failed_checks"]), &failed), attrs["reason"])
		assert.Equal(t, e.fails, failed[0].String(), attrs["reason"])
		assert.Equal(t, e.cause, failed[0].Cause)
		if e.then != "" {
			assert.Equal(t, e.then, failed[len(failed)-1].String())
		}
		assert.Equal(t, "client", attrs["at_fault"], attrs["reason"])
		assert.Contains(t, attrs["reason"], e.says)
		assert.Equal(t, !e.green, test.Failed())
		cited := map[string]bool{}
		for _, m := range citedMessage.FindAllStringSubmatch(test.Text(), -1) {
			cited[m[1]] = true
		}
		assert.LessOrEqual(t, len(cited), 1, "all lines cite the same message: %v", cited)
	default:
		assert.Equal(t, "recovered", attrs["verdict"], attrs["reason"])
		assert.Contains(t, attrs["details"], e.setting)
		assert.Regexp(t, e.reports, fmt.Sprint(attrs))
		assert.Contains(t, test.Text(), e.logs)
		assert.Equal(t, e.reports == evidence.NothingHeld, attrs["evidence."+evidence.NothingHeld] != "")
		if e.setting != "" {
			assert.NotEmpty(t, attrs[evidence.TraitsAttr], "the fields of the requests are reported")
		}
	}
}

func TestClaimsReuseFixedNamesFromAConfigFile(t *testing.T) {
	tier.Harness(t)
	program, err := buildForward()
	require.NoError(t, err)
	config := filepath.Join(t.TempDir(), "start")
	require.NoError(t, os.WriteFile(config, []byte(`exec "${PROGRAM}" -brokers={brokers} -in=orders -out=billed -group=billing`), 0o600))
	Test(t, Service{
		Broker: "kafka", In: "orders", Out: "billed", Config: config, Command: []string{"sh", "{config}"}, Env: []string{"PROGRAM=" + program},
		Claims: []string{"responses-lost", "sigkill-during-outage"},
	})
}

func TestCorrectServicePassesAllClaims(t *testing.T) {
	if tier.Harness(t); !full() {
		t.Skip("it needs BROKERFAULT_PROFILE=full")
	}
	for _, broker := range []string{"kafka", "pulsar", "rocketmq"} {
		t.Run(broker, func(t *testing.T) { Test(t, forward(t, broker, "", "")) })
	}
}
