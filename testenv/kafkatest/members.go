package kafkatest

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

func (d *driver) Evict(ctx context.Context) error { return d.kafka.EvictMembers(d.group).Apply(ctx) }

// classicGroup ends the claim as not run unless the running consumer has joined with the classic protocol.
var classicGroup = arrange((*driver).requireClassicGroup)

func (d *driver) requireClassicGroup() {
	if d.kafka.Requests(kmsg.SyncGroup.Int16()) == 0 {
		d.env.Unsupported("the broker computes the assignments of this group (KIP-848)")
	}
}

// keepEmpty evicts all members, as after their session timeout, and holds their requests to join again.
func (d *driver) keepEmpty() testenv.Fault {
	eviction := testenv.Fault{Name: "the member is evicted", Apply: d.Evict, Bites: func(ctx context.Context) error {
		members, err := d.Members(ctx)
		if err == nil && len(members) > 0 {
			err = errors.Join(errors.New("the group has a member"), d.Evict(ctx))
		}
		return err
	}}
	return withObstacle(holdRequests(kmsg.JoinGroup)(d), eviction)
}

func (d *driver) commitForEmptyGroup(ctx context.Context, offsets []int64) (err error) {
	outsider := reference.Outsider(d.reference, d.group, d.topic)
	for p, offset := range offsets {
		err = errors.Join(err, outsider.Commit(ctx, int32(p), offset))
	}
	return err
}

func (d *driver) newMember() *reference.Member {
	g, err := d.reference.Describe(d.env.Context(), d.group)
	d.require(err)
	return &reference.Member{Client: d.reference, Group: d.group, Topic: d.topic, Assignor: cmp.Or(g.Assignor, "range")}
}

// killMember makes a reference member take a partition, commit an offset, and stop without leaving the group.
func (d *driver) killMember(r *conformance.Run) {
	m := d.newMember()
	var assigned []int32
	joins := check.ConsumerShares.Saying("another member joins, reads and commits").Within(90 * time.Second)
	r.Await(joins, conformance.Succeeds(func(ctx context.Context) (err error) {
		if m.ID == "" || m.Heartbeat(ctx) != nil {
			assigned, err = nil, m.Join(ctx)
			if err == nil {
				assigned, err = m.Sync(ctx)
			}
		}
		if len(assigned) == 0 { // a cooperative assignor needs a second rebalance
			return cmp.Or(err, errors.New("it has no partition"))
		}
		// The member waits, because a late commit of the previous owner would overwrite its own commit.
		<-time.After(1500 * time.Millisecond)
		return r.HandleElsewhere(ctx, int(assigned[0]), func(offset int64) error { return m.Commit(ctx, assigned[0], offset) })
	}))
	r.Inject(testenv.Fault{Name: "the other member is killed", Apply: func(context.Context) error { return nil },
		Bites: func(ctx context.Context) error {
			g, err := d.reference.Describe(ctx, d.group)
			if err == nil && !slices.Contains(g.Members, m.ID) {
				err = errors.New("it is not in the group")
			}
			return err
		}})
}

// KeepRebalancing ends the claim as not run for a group that uses KIP-848, because a rebalance does not block the
// members of such a group.
func (d *driver) KeepRebalancing() testenv.Fault {
	d.requireClassicGroup()
	return d.kafka.KeepRebalancing(d.group)
}
