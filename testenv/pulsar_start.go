package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/link"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/rewrite"
)

// StartPulsar starts a Pulsar of this Env's own, or takes over the one of an earlier test
// (Case.Shares), and returns once a health
// check of the broker, which sends and receives a message in it, and a
// handshake at the advertised address have succeeded. If it does not start,
// the test ends with the verdict environment and the broker's last log lines.
func (e *Env) StartPulsar(spec PulsarSpec) *Pulsar {
	e.t.Helper()
	spec.Version, spec.Image = e.pick("pulsar", spec.Version, spec.Image, e.settings.Pulsar)
	p := &Pulsar{wire: frames.New()}
	plan, err := p.plan(spec)
	if err != nil {
		e.endUnproven(evidence.NotStarted, "start pulsar: %v", err)
	}
	p.version = spec.Version
	e.start(plan)
	return p
}

func (p *Pulsar) plan(spec PulsarSpec) (plan, error) {
	bill, err := pulsar.Jars(spec.Version)
	if err != nil {
		return plan{}, err
	}
	bill.Image = pulsar.Layout.In(spec.Image)
	if p.security == nil {
		p.security = pulsar.NewSecurity(spec.Security.TLS, spec.Security.Tokens)
	}
	nodes, err := limited(pulsar.Nodes(bill, p.security, spec.Config), spec.DataLimit, spec.Config,
		"journalDirectory", "journalDirectories", "ledgerDirectories", "indexDirectories", "metadataStoreUrl")
	if err != nil {
		return plan{}, err
	}
	return plan{
		name:       "pulsar",
		concurrent: !spec.Security.TLS && !spec.Security.Tokens,
		version:    spec.Version,
		image:      spec.Image,
		setting:    "BROKERFAULT_PULSAR=" + cmp.Or(spec.Image, spec.Version),
		nodes:      nodes,
		spec:       spec,
		secrets:    p.security,
		attach:     func(b *Broker) { p.Broker, p.security = b, b.secrets.(*pulsar.Security) },
		ready:      p.answers,
		with: func(c Change) (plan, error) {
			next := spec
			next.Config = c.on(spec.Config)
			if c.Version != "" {
				next.Version, next.Image = c.Version, c.Image
			}
			return p.plan(next)
		},
		verifyChange: p.verifyChange,
		handshakes:   map[string]handshake{pulsar.BinaryPort: func(conn net.Conn) error { return p.security.Handshake(conn) }},
		inspect: func(_ string, l *link.Link) {
			l.Inspect(rewrite.Responses(p.wire.Inspect, rewrite.Pulsar(p.routes())))
			l.Settles(p.security.Settled)
		},
	}, nil
}

// answers is the readiness probe.
func (p *Pulsar) answers(ctx context.Context) error {
	if err := p.Admin(ctx, http.MethodGet, "/admin/v2/brokers/health", nil, nil); err != nil {
		return fmt.Errorf("check the broker's health: %w", err)
	}
	return errors.Join(p.handshakes(ctx)...)
}
