package testsmodule

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

func TestClientsAreThoseThatTheServiceImportsOrElseItsIndirectOnes(t *testing.T) {
	const requireKafkaGo, requirePulsar = "require " + kafkaGo + " v0.4.1", "require " + pulsar + " v0.12.0"
	for _, tt := range []struct {
		requires, broker string
		clients          []string
	}{
		{requires: ""},
		{requires: requirePulsar + " // indirect", clients: []string{pulsar}, broker: "pulsar"},
		{requires: requireKafkaGo + "\n" + requirePulsar + " // indirect", clients: []string{kafkaGo}, broker: "kafka"},
		{requires: requireKafkaGo + "\n" + requirePulsar, clients: []string{kafkaGo, pulsar}},
	} {
		dir := t.TempDir()
		hermetic.Files{
			"go.mod":    hermetic.GoMod("example.com/orders", tt.requires),
			"orders.go": "package orders",
			testsGoMod:  hermetic.GoMod("example.com/orders/brokertests", "require "+pins.Harness+" v0.1.0"),
		}.Write(t, dir)
		assert.ElementsMatch(t, tt.clients, Clients(dir), tt.requires)
		assert.ElementsMatch(t, tt.clients, Clients(filepath.Join(dir, "brokertests")), tt.requires)
		assert.Equal(t, tt.broker, BrokerOf(tt.clients), tt.requires)
	}
}

func TestWrapperIsTheShortestImportablePackageThatUsesAClient(t *testing.T) {
	const importsClient = `package bus; import _ "` + kafkaGo + `"`
	enterService(t, hermetic.Files{
		"go.mod":                     serviceGoMod("v0.4.1") + "require example.com/mill v1.0.0\nreplace example.com/mill => ./mill\n",
		"mill/go.mod":                hermetic.GoMod("example.com/mill", ""),
		"mill/internal/a.go":         importsClient,
		"mill/pkg/kafkabus/a.go":     importsClient,
		"mill/pkg/kafkabus/dlq/a.go": importsClient,
		"internal/bus/a.go":          importsClient,
		"internal/log/a.go":          "package log",
	})
	t.Setenv("GOFLAGS", "-modcacherw -mod=mod") // The service has no go.sum.
	service, err := pins.Load(".")
	require.NoError(t, err)

	for name, want := range map[string]scaffold.Wrapper{
		"example.com/mill": {Package: "example.com/mill/pkg/kafkabus", Module: "example.com/mill"},
		"./internal/bus":   {Package: "example.com/orders/internal/bus", Module: "example.com/orders", IsOwn: true},
	} {
		wrapper, client, err := findWrapper(t.Context(), name, []*pins.Module{service})
		require.NoError(t, err, name)
		assert.Equal(t, want, wrapper)
		assert.Equal(t, kafkaGo, client)
	}
	_, _, err = findWrapper(t.Context(), "./internal/log", []*pins.Module{service})
	require.ErrorContains(t, err, "is neither a client library nor a package")
}
