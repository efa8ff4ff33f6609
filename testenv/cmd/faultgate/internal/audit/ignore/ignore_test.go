package ignore

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

func TestValueMatchesOnlyTheModulesAndVersionsThatItNames(t *testing.T) {
	const module = "example.com/kafka/client"
	for _, tt := range []struct {
		value, version string
		matches        bool
	}{
		{module, "v1.2.0", true},
		{module, "", true},
		{"example.com/kafka", "v1.2.0", true},
		{"example.com/*", "v1.2.0", true},
		{"example.com/kaf", "v1.2.0", false},
		{module + "@v1.2.0", "v1.2.0", true},
		{module + "@v1.2.0", "v1.2.1", false},
		{module + "@v1.2.0", "", false},
		{module + "@", "", false},
		{"example.com/kafka@v1.2.0", "v1.2.0", false},
		{module + "@example.com/fork@v1.2.0", "example.com/fork@v1.2.0", true},
		{module + "@example.com/fork@v1.2.0", "example.com/fork@v1.2.1", false},
		{module + "@local", "../client", true},
		{module + "@local", "/src/client", true},
		{module + "@local", "v1.2.0", false},
	} {
		assert.Equal(t, tt.matches, New(tt.value).Module(module, tt.version) == tt.value, tt)
	}
}

func TestPatternMatchesNeitherACaseNorABroker(t *testing.T) {
	l := New("*", "brokertests", "brokertests/pause", "kafka@3.9.2")
	assert.Equal(t, "brokertests/pause", l.Case("brokertests/pause"))
	assert.Empty(t, l.Case("brokertests/pause-twice"))
	assert.Equal(t, "kafka@3.9.2", l.Broker("kafka", "3.9.2"))
	assert.Empty(t, l.Broker("kafka", "4.0.0"))
}

func TestBugIsNamedByItsIDsAndNeeds(t *testing.T) {
	db, err := findings.Load()
	require.NoError(t, err)
	for value, id := range map[string]string{
		"pulsarconsumer/resubscribe-lost": "pulsarconsumer/resubscribe-lost",
		"kafkaclients/leaderless-group":   "sarama/leaderless-partition-late",
		"Transactions":                    "kafkatxn/commit-killed-after",
	} {
		assert.Equal(t, value, New("other", value).Bug(db.Finding(id)))
		assert.Empty(t, New(value).Bug(db.Finding("pulsarquota/self-heal")))
	}
}

func TestHidingChangesNoCopy(t *testing.T) {
	original := New("a", " b", "a", "")
	changed := original
	for _, what := range []string{"one", "two", "one"} {
		changed.Hide("b", what)
	}
	changed.Hide("", "three")
	assert.Equal(t, List{{Text: "a"}, {Text: "b"}}, original)
	assert.Equal(t, "-ignore a: nothing", changed[0].String())
	assert.Equal(t, "-ignore b: one; two", changed[1].String())
}

func TestAuditAcceptsEachValueThatTheGateSuggests(t *testing.T) {
	db, err := findings.Load()
	require.NoError(t, err)
	for _, value := range []string{
		"pulsarquota/self-heal", "a recreated topic", "kafka", "kafka@3.9.2", "example.com/bus", "example.com/*", "*.corp.example.com",
		"example.com/bus@v1.2.0", "example.com/bus@v2.0.0+incompatible", "example.com/bus@v0.0.0-20250101000000-0123456789ab",
		At("example.com/bus", "example.com/fork@v1.2.0"), At("example.com/bus", "../bus"),
	} {
		require.NoError(t, New(value).Validate(db), value)
	}
	for _, value := range []string{"pulsarquota/typo", "kafka@", "example.com/bus@latest", "example.com/*@v1.2.0", "example.com/["} {
		require.ErrorContains(t, New(value).Validate(db), value)
	}
	const merged = "pulsar-client-go/cancel-in-full-queue" // It has become a part of another finding.
	require.ErrorContains(t, New(merged).Validate(db), "is not a bug ID")
}

func FuzzValue(f *testing.F) {
	db, err := findings.Load()
	require.NoError(f, err)
	for _, seed := range []string{"example.com/bus@v1.2.0", "[", "@", "a@b@c", "transactions"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		const module = "example.com/bus"
		l := New(value)
		_ = l.Validate(db)
		if strings.HasPrefix(value, module+"@v") && !strings.Contains(value, ",") {
			assert.Empty(t, l.Module(module, ""), "a version never names the whole module")
		}
	})
}
