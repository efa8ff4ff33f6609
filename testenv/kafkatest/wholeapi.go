package kafkatest

import (
	"context"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	engine "github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

// threeCoordinators is a cluster in which each broker coordinates some groups.
var threeCoordinators = testenv.KafkaSpec{Brokers: 3, Config: map[string]string{"offsets.topic.num.partitions": "3"}}

// hasOwnAPI reports whether the client has calls for the claim that exercises its whole API. That claim needs several
// topics and groups.
func (c Client) hasOwnAPI() bool {
	return (c.API.Producer != nil || c.API.Consumer != nil || c.Features.Admin != nil) && !c.hasFixedNames()
}

// callWholeAPI exercises the client's whole API on three brokers, so that the client has to divide its requests.
func (d *driver) callWholeAPI(r *engine.Run) {
	at := func() Cluster { return d.at("client", 1) }
	api := engine.BindWholeAPI(d.client.API, at)
	s := episode.Setup{Topic: d.topic, Group: d.group}
	if transactor := d.client.API.Transactor; transactor != nil {
		api.Transactor = func(s episode.Setup) (episode.Producer, error) { return transactor(at(), s) }
	}
	topics, groups := d.prepareAdmin(r)
	s.IdleTopic = d.env.UniqueName("idle")
	s.OutputTopic = d.env.UniqueName("output")
	for _, topic := range []string{s.IdleTopic, s.OutputTopic} {
		d.require(d.kafka.CreateTopicOn(d.env.Context(), topic, d.placement(0)))
	}
	if admin := d.client.Features.Admin; admin != nil {
		api.Admin = func() (feature.Admin, error) { return admin(at(), slices.Clone(topics), slices.Clone(groups)) }
	}
	var others []engine.Protocol
	rules := hooks.OfBroker(d.kafka).Frames()
	for _, p := range frames.Profiles {
		if rules == nil || d.kafka.Before(p.Needs...) {
			continue
		}
		others = append(others, engine.Protocol{Title: p.Title, Imitate: func() func() {
			d.imitated = p.Release
			imitation := &frames.Imitation{Profile: p}
			rule := rules.Add(framing.Match{Type: framing.Any}, framing.Edit(imitation.Edit))
			return rule.Remove
		}})
	}
	r.CallWholeAPI(api, s, others...)
}

// prepareAdmin creates the topics and groups of the admin calls. All partitions have different end offsets, and all
// commits differ, so that a mix-up changes a sum.
func (d *driver) prepareAdmin(r *engine.Run) (topics, groups []string) {
	const count, partitions = 3, 3
	// Names that end in consecutive digits have consecutive hashes, so each group has a different coordinator.
	prefix := d.env.UniqueName("admin-group") + "-"
	for i := range count {
		topics = append(topics, d.env.UniqueName("admin"))
		groups = append(groups, prefix+strconv.Itoa(i))
	}
	for i, topic := range topics {
		d.require(d.kafka.CreateTopicOn(d.env.Context(), topic, d.placements(partitions)...))
		for p := range partitions {
			records := slices.Repeat([]reference.Record{{Value: []byte("admin")}}, 1+i*partitions+p)
			r.Prepare("the reference client appends records", func(ctx context.Context) error {
				_, err := d.reference.Append(ctx, topic, p, records)
				return err
			})
		}
		for g, group := range groups {
			first := int64(1 + partitions*(g*count+i))
			r.Prepare("the reference client commits", func(ctx context.Context) error {
				return d.reference.Commit(ctx, group, topic, first, first+1, first+2)
			})
		}
	}
	return topics, groups
}
