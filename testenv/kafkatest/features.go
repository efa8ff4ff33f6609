package kafkatest

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	engine "github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/explore"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/features"
)

func featureClaims() []claim {
	all := append(engine.Features(setup{spec: oneBroker}, features.CodecCosts),
		engine.WholeAPIClaim(setup{spec: threeCoordinators}, engine.With((*driver).callWholeAPI)))
	for i, c := range all {
		if c.Name != engine.RoundTripClaim { // That claim records the client's own fetch wait.
			all[i].Steps = append(steps{engine.With(func(d *driver, _ *engine.Run) { d.shortenFetches() })}, c.Steps...)
		}
	}
	all = append(all, engine.SituationsClaim(setup{}, engine.With((*driver).playSituations)))
	all = append(all, recordClaims()...)
	for _, p := range frames.Profiles {
		all = append(all, claim{
			Claim: engine.FeatureClaim("protocol-"+p.Name,
				"a producer, a group and a transaction work with an imitation of the protocol of "+p.Title+"; a failure is a warning"),
			Setup: setup{spec: oneBroker},
			Steps: steps{needsKafka(p.Needs...), engine.With(func(d *driver, r *engine.Run) { d.imitate(r, p) })},
		})
	}
	for i := range all {
		all[i].Steps = append(steps{needsKafka(1, 0)}, all[i].Steps...)
	}
	return all
}

// shortenFetches limits the fetch wait, so that a few idle seconds show what a consumer does after an empty response.
// Some consumers also wait for their pending fetch before they close.
func (d *driver) shortenFetches() {
	if rules := hooks.OfBroker(d.kafka).Frames(); rules != nil {
		shortenFetchesOf(rules)
	}
}

func shortenFetchesOf(rules *framing.Rules) {
	rules.Add(framing.Match{Type: int(kmsg.Fetch)}, framing.Edit(frames.ShortenFetch(idleFetchWait)))
}

// idleFetchWait is the default of Kafka's own consumer.
const idleFetchWait = 500 * time.Millisecond

// imitate runs a round trip while the links speak the protocol of a profile.
func (d *driver) imitate(r *engine.Run, p frames.Profile) {
	rules := hooks.OfBroker(d.kafka).Frames()
	if rules == nil {
		d.env.Unsupported("the links of a client with a fixed topic or group cannot read TLS")
	}
	wire := r.Tap()
	imitation := &frames.Imitation{Profile: p}
	d.imitated = p.Release
	rule := rules.Add(framing.Match{Type: framing.Any}, framing.Edit(imitation.Edit))
	r.RoundTripWith(imitation.Rejected, rule.Remove)
	// Newer versions of the request lack the retention field, so no other claim can report it.
	for _, t := range wire.Traits() {
		if t.Name == observed.Retention && p.Name == frames.Profiles[0].Name {
			r.Report(t)
		}
	}
}

// playSituations runs [explore.Situations]. The broker must not create topics automatically.
func (d *driver) playSituations(r *engine.Run) {
	if d.client.hasFixedNames() {
		d.env.Unsupported("each situation needs its own topic and group, but Client.Topic or Client.Group is set")
	}
	newDriver := func(api episode.API[Cluster]) explore.Driver {
		c := d.client
		c.API = api
		return c.episodesOn(d.t, d.env, d.kafka)
	}
	r.RecordEndings(explore.Situations{
		Basic:    explore.BindAPI(d.client.basicAPI(&engine.Tuning{Uses: engine.Situations}), newDriver),
		Own:      explore.BindAPI(d.client.API, newDriver),
		Requests: episodeRequests(),
		// The client may describe the topic, but neither write nor read it.
		Denials: []string{
			"produce.topic-authorization-failed", "add-partitions-to-txn.topic-authorization-failed", "fetch.topic-authorization-failed",
		},
		Grow:         func(ctx context.Context, t explore.Topic, _ *explore.Path) error { return t.(*episodeTopic).grow(ctx) },
		ShortenPolls: func(p *explore.Path) { shortenFetchesOf(p.Rules) },
		Oversized:    2 << 20, Backlog: 2000, UniqueName: d.env.UniqueName, MissingTopic: d.topic,
	}.Play)
}
