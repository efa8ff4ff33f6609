package kafkatest

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
)

// quota is in bytes a second. The broker averages over about ten seconds.
const quota = 2048

// enforceQuota limits every client ID but that of the reference client (KIP-13, KIP-546).
func (d *driver) enforceQuota() testenv.Fault {
	probe := d.env.UniqueName("probe")
	return testenv.Fault{
		Name: "the broker enforces a quota",
		Apply: func(ctx context.Context) error {
			return errors.Join(d.kafka.CreateTopic(ctx, probe, 1), d.setQuota(ctx, new(reference.ID), 1<<40), d.setQuota(ctx, nil, quota))
		},
		Bites: func(ctx context.Context) error {
			c := &reference.Client{Brokers: d.kafka.AdminAddresses, ID: probe}
			defer c.Close()
			throttle, err := c.Append(ctx, probe, 0, []reference.Record{{Value: make([]byte, 12*quota)}})
			if err == nil && throttle == 0 {
				err = errors.New("a client above the quota is not throttled")
			}
			return err
		},
		Heal: func(ctx context.Context) error {
			return errors.Join(d.setQuota(ctx, nil, 0), d.setQuota(ctx, new(reference.ID), 0))
		},
	}.Lasting()
}

// setQuota sets the default if clientID is nil. A rate of zero removes the quota.
func (d *driver) setQuota(ctx context.Context, clientID *string, rate float64) error {
	request := &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: clientID}},
		Ops: []kmsg.AlterClientQuotasRequestEntryOp{
			{Key: "producer_byte_rate", Value: rate, Remove: rate == 0}, {Key: "consumer_byte_rate", Value: rate, Remove: rate == 0},
		},
	}}}
	return reference.Admin(ctx, d.reference, request, func(r *kmsg.AlterClientQuotasResponse) (err error) {
		for _, e := range r.Entries {
			err = errors.Join(err, kerr.ErrorForCode(e.ErrorCode))
		}
		return err
	})
}
