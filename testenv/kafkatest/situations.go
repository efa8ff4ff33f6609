package kafkatest

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/explore"
)

// playSituations needs a broker that creates no topics.
func (d *driver) playSituations(r *conformance.Run) {
	if d.client.hasFixedNames() {
		d.env.Unsupported("each situation needs its own topic and group, but Client.Topic or Client.Group is set")
	}
	newDriver := func(api episode.API[Cluster]) explore.Driver {
		c := d.client
		c.API = api
		return c.episodesOn(d.t, d.env, d.kafka)
	}
	r.RecordEndings(explore.Situations{
		Basic:    explore.BindAPI(d.client.basicAPI(&conformance.Tuning{Uses: conformance.Situations}), newDriver),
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
