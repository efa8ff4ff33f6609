package changes

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

func TestClientsArePairedAcrossModulePathsAndWithTheirCarriers(t *testing.T) {
	const (
		ibm, shopify   = "github.com/IBM/sarama", "github.com/Shopify/sarama"
		confluent      = "github.com/confluentinc/confluent-kafka-go"
		rocketmq, grpc = "github.com/apache/rocketmq-clients/golang/v5", "google.golang.org/grpc"
	)
	type side = map[string]buildlist.Version
	one, two := buildlist.Version{Release: "v1"}, buildlist.Version{Release: "v2"}
	for name, tt := range map[string]struct {
		base, head side
		want       []gate.Untested
	}{
		"new owner":             {side{shopify: one}, side{ibm: two}, []gate.Untested{{Module: ibm, Base: shopify + " v1", Head: "v2"}}},
		"former owner":          {side{ibm: two}, side{shopify: one}, []gate.Untested{{Module: shopify, Base: ibm + " v2", Head: "v1"}}},
		"former path stays":     {side{shopify: one}, side{shopify: one, ibm: two}, []gate.Untested{{Module: ibm, Base: shopify + " v1", Head: "v2"}}},
		"both paths":            {side{shopify: one, ibm: one}, side{shopify: one, ibm: two}, []gate.Untested{{Module: ibm, Base: "v1", Head: "v2"}}},
		"major version":         {side{confluent: one}, side{confluent + "/v2": two}, []gate.Untested{{Module: confluent + "/v2", Base: confluent + " v1", Head: "v2"}}},
		"carrier":               {side{rocketmq: one, grpc: one}, side{rocketmq: one, grpc: two}, []gate.Untested{{Module: rocketmq, Base: "v1, " + grpc + " v1", Head: "v1, " + grpc + " v2"}}},
		"carrier of no library": {side{ibm: one, grpc: one}, side{ibm: one, grpc: two}, nil},
	} {
		var got []gate.Untested
		for _, ch := range pairClients(library.Paths(), gobuild.Parts{}.WithCarriers(), tt.base, tt.head) {
			if ch.differs() {
				got = append(got, ch.untested(""))
			}
		}
		assert.Equal(t, tt.want, got, name)
	}
}

func TestFindingsOfAReplacedReleaseOrderTheTestsAndAreNotReported(t *testing.T) {
	const pulsar = "github.com/apache/pulsar-client-go"
	service := func(version string) *buildlist.Module {
		file := filepath.Join(t.TempDir(), "go.mod")
		require.NoError(t, os.WriteFile(file, []byte("module example.com/service\nrequire "+pulsar+" "+version+"\n"), 0o600))
		m, err := buildlist.OpenOne(t.Context(), file)
		require.NoError(t, err)
		return m
	}
	fork := func() build { return build{{module: pulsar, Source: t.TempDir()}} }
	sc := &Scope{changed: []clientChange{{fork(), fork()}}}
	sc.Suite = suite.Suite{Stderr: io.Discard}
	sc.Base = service("v0.11.1")
	sc.Head = service("v0.12.0")
	require.NoError(t, sc.findKnown(t.Context()))
	require.Contains(t, sc.findings.Added, "pulsarquota/self-heal")
	require.Zero(t, sc.Known)
}
