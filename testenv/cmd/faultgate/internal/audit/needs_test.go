package audit

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

func TestIgnoredNeedAcceptsOnlyTheBugsThatCannotOccurWithoutIt(t *testing.T) {
	t.Parallel()
	const franz = "franz-go=v1.20.6"
	for _, tt := range []struct {
		versions, need, id string
		ignored            bool
	}{
		{franz, "transactions", "kafkatxn/commit-killed-after", true},
		{franz, "transactions", "kafkatxn/aborted-while-moved", true},
		{franz, "GroupTransactSession", "kafkatxn/aborted-while-moved", true},
		{franz, "GroupTransactSession", "kafkatxn/commit-killed-after", false},
		{franz, "consumeregex", "kafkaproducer/new-topic", true},
		{franz, "`ConsumeRegex`", "kafkaproducer/new-topic", true},
		{franz, "recreated-topic", "kafkametadata/recreated-topic-offsets", true},
		{franz, "a recreated topic", "kafkametadata/recreated-topic-offsets", true},
		{franz, "canceled-sends-or-delivery-limits", "kafkatest/callers-give-up/franz-go", true},
		{franz, "canceled-sends-or-delivery-limits", "kafkaproducer/given-up", true},
		{franz, "canceled-sends", "kafkaproducer/given-up", false},
		{franz, "consumer-groups", "kafkatest/endless-rebalance/franz-go", true},
		{franz, "out-of-order-timestamps", "kafkaconsumer/retention", true},
		{franz, "BlockRebalanceOnPoll", "kafkaconsumer/late-mark", false},
		{franz, "transactions", "kafkaproducer/leaderless", false},
		{"kafka=4.0.0", "transactions", "kafkaconsumer/pending-offsets", true},
		{"kafka=3.5.1", "transactions", "kafkatxn/late-abort", false},
		{"confluent-kafka-go=v2.15.1", "transactions", "kafkaclients/unclean-election/confluent-kafka-go", false},
		{"sarama=v1.60.0", "Producer.Idempotent", "kafkaclients/stalled-idempotent-batch", false},
		{"sarama=fork-of-v1.60.2", "Producer.Idempotent", "sarama/stale-sequence", true},
	} {
		f := findingOf(t, audited(t, tt.versions, Policy{Strict: true, Ignore: []string{tt.need}}), tt.id)
		assert.Equal(t, tt.ignored, f.Ignored, tt)
		assert.Equal(t, !tt.ignored, f.Blocking, tt)
	}
}

func TestBugsOfAnIgnoredNeedAreCounted(t *testing.T) {
	text := unwrapped(audited(t, "franz-go=v1.20.6", Policy{Ignore: []string{"transactions"}}), View{})
	assert.Contains(t, text, "Ignored, by what they need: transactions: 6 (2 loss)")
	assert.NotContains(t, text, "(kafkatxn/commit-killed-after)", "it has no row")
}

var ignoreFlag = regexp.MustCompile(`-ignore (\S+)`)

func TestSummaryHasTheCommandThatAcceptsEachBlockWithANeed(t *testing.T) {
	t.Parallel()
	db, err := findings.Load()
	require.NoError(t, err)
	for _, p := range db {
		for _, version := range p.Tested() {
			versions := p.Name + "=" + version
			if p.Module == "" {
				versions = strings.ToLower(versions)
			}
			var needs []string
			for _, m := range ignoreFlag.FindAllStringSubmatch(auditedIn(db, versions, Policy{}).needsCommand(View{}), -1) {
				needs = append(needs, strings.Split(m[1], ",")...)
			}
			assert.Equal(t, seq.Distinct(needs), needs, versions)
			for _, f := range auditedIn(db, versions, Policy{Ignore: needs}).results()[0].Findings {
				hasPlainNeed := slices.ContainsFunc(f.source.Needs, func(need string) bool { return !strings.Contains(need, "(") })
				assert.False(t, f.Blocking && hasPlainNeed, "%s: %s", versions, f.ID)
			}
		}
	}
}

func TestCommandOfTheSummaryKeepsTheArgumentsOfTheAudit(t *testing.T) {
	for _, tt := range []struct {
		versions string
		policy   Policy
		dir      string
		want     string
	}{
		{"sarama=v1.60.2", Policy{}, "", "faultgate audit -ignore Producer.Idempotent github.com"},
		{"sarama=v1.60.2 kafka=3.9.2", Policy{}, "my orders", "audit -broker kafka=3.9.2 -ignore Producer.Idempotent 'my orders' github"},
		{"sarama=v1.60.2", Policy{Ignore: []string{"share groups"}}, "", "audit -ignore 'share groups' -ignore Producer.Idempotent What"},
		{"kafka=3.9.2", Policy{Strict: true}, "", "faultgate audit -strict -broker kafka=3.9.2 -ignore idempotence Kafka"},
	} {
		assert.Contains(t, unwrapped(audited(t, tt.versions, tt.policy), View{Dir: tt.dir}), tt.want)
	}
	for _, versions := range []string{"sarama=v1.62.0", "rocketmq-client-go=v2.1.1"} {
		assert.NotContains(t, audited(t, versions, Policy{}).Text(View{}), "faultgate audit", versions)
	}
}

func TestBugOfAnotherBrokerNeverBlocksAndANamedKafkaExcludesIt(t *testing.T) {
	t.Parallel()
	for id, client := range map[string]string{
		"kafkaconsumer/leaderless-epoch":    "franz-go=v1.20.6",
		"franz-go/unsorted-aborts":          "franz-go=v1.21.3",
		"franz-go/marks-without-epoch":      "franz-go=v1.20.5",
		"franz-go/offset-fetch-without-ids": "franz-go=v1.21.0",
		"franz-go/api-versions-reset":       "franz-go=v1.19.3",
		"sarama/default-version":            "sarama=v1.41.0",
	} {
		f := findingOf(t, audited(t, client, Policy{}), id)
		assert.False(t, f.Blocking, id)
		assert.Regexp(t, "Redpanda|Event Hubs", f.NeedsBroker, id)
		named := unwrapped(audited(t, client+" kafka=3.9.2", Policy{Strict: true}), View{Show: []string{id}})
		assert.Contains(t, named, "does not have this bug with the audited broker", id)
	}
}
