package conformance_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/memory"
)

type faultyClient struct {
	bug   memory.Bug
	claim string
	// violates has exactly the checks that fail or warn, in order.
	violates string
}

var faulty = []faultyClient{
	{memory.NeverSends, "many-disconnects", "producer/starts"},
	{memory.Encodes, "many-disconnects", "topic/as-sent"},
	{memory.HidesErrors, "outage-under-load", "topic/no-loss"},
	{memory.HidesErrors, "withholds-acks", "producer/withholds-ack"},
	{memory.NotIdempotent, "acks-lost-under-load", "topic/no-duplicates"},
	{memory.SendsBackwards, "acks-lost-under-load", "topic/order"},
	{memory.AddsRecords, "acks-lost-under-load", "topic/no-phantoms"},
	{memory.IgnoresKeys, "acks-lost-under-load", "topic/key-affinity"},
	{memory.GivesUp, "outage-under-load", "producer/resumes"},
	{memory.FailsSome, "acks-lost-under-load", "producer/stops-failing"},
	{memory.SendHangs, "close-during-outage", "producer/returns"},
	{memory.SendTimesOut, "acks-lost-under-load", "producer/no-timeouts"},
	{memory.SendPanics, "acks-lost-under-load", "producer/resumes"},
	{memory.NoRetries, "uninterrupted", "producer/uninterrupted"},
	{memory.NoRetries, "calls-wait", "producer/waits"},
	{memory.NoRetries, "hides-failures", "producer/retries"},
	{memory.IgnoresContext, "calls-cancelled", "send/cancels"},
	{memory.IgnoresTimeout, "sends-time-out", "send/times-out"},
	{memory.StopHangs, "acks-lost-under-load", "producer/closes"},
	{memory.CommitsAborts, "transactions", "topic/no-aborted"},
	{memory.TearsCommits, "transactions", "topic/atomic"},
	{memory.AbortsCommitted, "commit-unconfirmed", "topic/abort-holds"},

	{memory.NeverFetches, "many-disconnects", "consumer/starts"},
	{memory.StallsAfterError, "outage-while-busy", "consumer/resumes"},
	{memory.ReturnsAtError, "deliveries-lost-under-load", "consumer/keeps-running"},
	{memory.ReturnsAtError, "resumes-in-time", "consumer/resumes"},
	{memory.RewindsAtError, "deliveries-lost-under-load", "consumer/no-rewind"},
	{memory.RewindsAtError, "reader", "consumer/no-replay"},
	{memory.StartsAtZero, "consumer-replaced", "consumer/no-replay"},
	{memory.CommitsFirst, "one-record-hangs", "consumer/no-early-commit"},
	{memory.NeverCommits, "one-record-hangs", "consumer/commits-all"},
	{memory.NeverCommits, "resumes-in-time", "consumer/commits-advance"},
	{memory.NoCommitRetries, "commits-rejected", "consumer/retries-commit"},
	{memory.NoFinalCommit, "repeated-restarts", "consumer/commits-at-close"},
	{memory.CommitsLostOffset, "member-evicted", "consumer/no-evicted-commit"},
	{memory.SkipsOne, "one-record-hangs", "consumer/complete"},
	{memory.HandlesBackwards, "one-record-hangs", "consumer/order"},
	{memory.HandlesTwice, "handler-fails-at-close", "consumer/delivers-once"},
	{memory.HandlesAfterStop, "consumer-replaced", "consumer/stops-handling"},
	{memory.ReadsAborted, "transactions-aborted", "consumer/no-phantoms"},
	{memory.RetriesLater, "handler-fails", "consumer/retry-order"},
	{memory.DropsAfterRetries, "handler-keeps-failing", "consumer/keeps-failed-record"},
	{memory.SkipsAfterGap, "records-expire", "consumer/reads-retained"},
	{memory.StallsAtGap, "records-expire", "consumer/reads-retained"},
	{memory.KeepsPosition, "topic-recreated", "consumer/first-records"},
	{memory.KeepsPosition, "log-truncated", "consumer/detects-truncation"},
	{memory.KeepsPartitions, "members-change", "consumer/shares"},
	{memory.NeverRefreshes, "partitions-added", "metadata/discovers"},
	{memory.StallsAfterError, "refresh-fails", "consumer/resumes"},
	{memory.StaysMember, "repeated-restarts", "consumer/leaves"},
	{memory.ConsumeHangs, "one-record-hangs", "consumer/closes"},

	{memory.NoBackOff, "start-during-outage", "retries/back-off"},
	{memory.NoLookups, "run.fetch.moved.lasting", "metadata/looks-up"},
	{memory.NoRequestTimeout, "run.fetch.unanswered.once", "requests/time-out"},
	{memory.SpinsAfterError, "acks-lost-under-load", "goroutines/no-busy-loop"},
	{memory.LeaksGoroutine, "repeated-restarts", "goroutines/released"},
	{memory.LeaksConnection, "repeated-restarts", "connections/released"},
	{memory.KeepsOldConnection, "repeated-outages", "resources/bounded"},
	{memory.ReleaseHangs, "acks-lost-under-load", "client/closes"},
}

// The clients do not set Strict, which changes no check.
func TestEachBugViolatesExactlyItsChecks(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	for _, f := range faulty {
		t.Run(fmt.Sprint(f.claim, ", ", f.bug), func(t *testing.T) {
			client := memory.Options{Bug: f.bug}
			if f.bug == memory.IgnoresKeys {
				client.Key = func(string) string { return "key" }
			}
			o := run(t, f.claim, client)
			want := strings.Fields(f.violates)
			require.Equal(t, want, o.violated(t), "%v", o)
			switch last, _ := check.Find(want[len(want)-1]); {
			case slices.Contains([]string{"producer/starts", "consumer/starts", "topic/as-sent"}, last.ID):
				require.Equal(t, "environment", o.Attrs()["verdict"], "%v", o)
			case !last.Warns():
				require.Equal(t, "not recovered, client", o.Attrs()["verdict"]+", "+o.Attrs()["at_fault"], "%v", o)
			default:
				require.Equal(t, "recovered", o.Attrs()["verdict"], "%v", o)
				require.Equal(t, last.ID, o.checks(t, "warnings")[0].Check)
			}
		})
	}
}
