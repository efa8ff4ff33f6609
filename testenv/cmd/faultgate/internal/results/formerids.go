package results

import (
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// updateCheckIDs replaces the former IDs in a cell from a stored report, or from the tests of an earlier release.
func (c *Cell) updateCheckIDs() {
	for _, checks := range [][]evidence.FailedCheck{c.FailedChecks, c.Warnings} {
		for i, f := range checks {
			checks[i].Check = c.currentID(f.Check)
			checks[i].Follows = c.currentID(f.Follows)
		}
	}
}

// currentID returns the ID that a check of the cell's case has today. The checks of a user's own case keep their IDs.
func (c *Cell) currentID(id string) string {
	dir, isOurs := strings.CutPrefix(c.Package, pins.Harness+"/")
	if !isOurs {
		return id
	}
	for _, r := range formerIDs[dir] {
		if r.former == id {
			return r.current
		}
	}
	return id
}

type renaming struct{ former, current string }

// formerIDs has the check IDs that brokerfault's cases had in earlier releases, by the directory of their package. A
// current ID without a slash belongs to a wait without Env.Named, and so follows from the wait's sentence.
var formerIDs = map[string][]renaming{
	"kafkaconsumer": {
		{"a-sender-with-a-slow-clock-sends-one-that-will-be-left", "a-backdated-record-is-sent-which-will-remain"},
	},
	"kafkametadata": {
		{"a-record-to-invoices-has-failed-for-the-other-s-name", "a-record-to-invoices-has-failed-because-of-the-illegal-name"},
		{"a-record-to-orders-has-failed-for-the-other-s-name", "a-record-to-orders-has-failed-because-of-the-illegal-name"},
		{"a-record-to-the-new-topic-is-taken-or-fails", "record/has-outcome"},
		{"all-records-are-acknowledged-after-the-answers-release", "all-records-are-acknowledged-after-the-responses-are-released"},
		{"and-goes-on-being-taken-or-failing", "record/next-has-outcome"},
		{"it-was-not-taken-before-the-answer-came", "it-was-not-acknowledged-before-the-metadata-response"},
		{"nothing-is-taken-meanwhile", "the-record-has-no-outcome-during-the-outage"},
		{"of-a-mixed-flush-the-bad-names-fail-promptly-and-the-good-ones-do-not", "flush/only-bad-names-fail"},
		{"real-unknown-real-a-hundred-times-only-the-unknown-fail", "in-100-rounds-only-the-records-to-unknown-topics-fail"},
		{"the-client-pipelines-four-requests-are-on-their-way-without-an-answer", "four-produce-requests-are-in-flight"},
		{"the-consumer-has-an-error-or-had-its-time-to-have-one", "the-consumer-returns-an-error-or-5-s-have-passed"},
		{"the-first-record-of-the-client-that-started-meanwhile-is-taken", "the-first-record-of-the-second-client-is-acknowledged"},
		{"the-first-record-to-a-new-topic-is-not-taken-meanwhile", "the-first-record-to-a-new-topic-waits"},
		{"the-first-record-to-a-new-topic-is-taken", "the-first-record-to-a-new-topic-is-acknowledged"},
		{"the-first-record-to-a-new-topic-is-taken-though-late", "the-first-record-to-a-new-topic-is-acknowledged-after-the-delay"},
		{"the-first-record-to-another-topic-is-taken", "the-first-record-to-another-topic-is-acknowledged"},
		{"the-other-topic-is-read-on", "the-consumer-keeps-reading-the-other-topic"},
		{"the-other-topic-s-offsets-are-committed-on", "the-group-keeps-committing-the-other-topic"},
		{"the-other-topic-s-records-go-on", "the-stream-to-the-other-topic-never-pauses"},
		{"what-was-acknowledged-is-there-once-and-in-order", "the-acknowledged-records-are-stored-once-and-in-order"},
		{"what-was-acknowledged-of-invoices-is-there-once-and-in-order", "invoices/stored"},
		{"what-was-acknowledged-of-orders-is-there-once-and-in-order", "orders/stored"},
	},
	"kafkaproducer": {
		{"it-has-none-while-records-are-sent", "the-topic-still-has-no-leader-while-records-are-sent"},
		{"small-ones-wait-for-room", "the-small-records-wait-for-buffer-space"},
		{"the-client-gives-the-record-up", "the-client-fails-the-canceled-record"},
	},
	"kafkasecurity": {
		{"a-ping-returns-that-its-password-is-refused", "ping-reports-that-the-password-is-rejected"},
		{"both-clients-return-that-their-login-is-refused", "both-clients-report-that-their-authentication-is-rejected"},
		{"both-clients-return-that-their-password-is-refused", "both-clients-report-that-their-password-is-rejected"},
		{"both-clients-return-that-they-do-not-know-the-authority", "both-clients-report-an-unknown-ca"},
		{"orders-pass", "delivery/resumes"},
		{"orders-pass-before-the-fault", "records-are-delivered-before-the-fault"},
		{"orders-pass-over-two-sessions", "records-are-delivered-for-two-sasl-sessions"},
		{"the-consumer-returns-that-its-password-is-refused", "poll/reports-rejection"},
	},
	"kafkatxn": {
		{"a-read-uncommitted-consumer-reads-on", "a-read-uncommitted-consumer-keeps-reading"},
		{"each-record-that-was-fed-has-come-out-once", "the-output-has-each-input-record-once"},
		{"it-shows-once", "its-record-is-visible-once"},
		{"its-commit-is-refused", "its-commit-is-rejected"},
		{"its-record-shows-the-dead-producer-s-does-not", "only-the-successor-s-record-becomes-visible"},
		{"only-the-successor-s-record-shows", "only-the-successor-s-record-is-visible"},
		{"ten-thousand-have-come-out", "the-output-has-10-000-records"},
		{"the-broker-answers-the-late-batch", "the-broker-responds-to-the-late-batch"},
		{"the-commit-returns-with-an-error-or-goes-on-asking", "the-commit-returns-an-error-or-keeps-retrying"},
		{"the-member-asks-to-be-let-in", "the-member-begins-to-join"},
		{"the-member-is-let-in-and-reads", "member/joins"},
		{"the-next-shows-and-before-it-what-was-reported", "the-visible-records-match-the-results-of-both-commits"},
		{"the-next-shows-and-nothing-of-the-timed-out-one", "only-the-next-transaction-becomes-visible"},
		{"the-other-topic-s-record-shows", "the-other-topic-s-record-is-visible"},
		{"the-read-committed-consumer-moves-on-after-the-abort-marker", "the-read-committed-consumer-resumes-after-the-abort-marker"},
		{"the-read-committed-consumer-reads-on", "read-committed/resumes"},
		{"the-read-committed-consumer-reads-on-at-the-timeout", "the-read-committed-consumer-resumes-at-the-timeout"},
		{"the-zombie-s-first-was-in-the-log-its-second-never", "the-log-has-the-zombie-s-first-record-but-not-its-second"},
		{"the-zombie-s-next-record-is-refused-as-fenced", "the-zombie-s-next-record-is-rejected-as-fenced"},
		{"what-shows-is-what-was-reported-all-or-nothing-once", "commit/as-reported"},
		{"what-was-not-committed-is-aborted", "the-transaction-is-aborted-after-the-failed-commit"},
	},
	"pulsarexclusive": {
		{"the-holder-s-client-makes-a-producer-for-another-topic", "the-holder-s-client-creates-a-producer-for-another-topic"},
	},
	"pulsarquota": {
		{"a-new-producer-is-refused-promptly", "a-new-producer-is-rejected-promptly"},
		{"a-new-producer-is-refused-promptly-for-the-quota", "a-new-producer-is-rejected-promptly-because-of-the-quota"},
		{"every-send-during-the-block-has-an-answer", "blocked-sends/settle"},
		{"every-send-has-one-answer-and-a-refused-one-the-quota-error", "results/one-each"},
		{"every-send-that-was-pending-at-the-refusal-has-an-answer", "pending-sends/settle"},
		{"five-more-sends-are-taken", "sendasync-accepts-five-more-messages"},
		{"it-goes-on-sending", "sends/continue"},
		{"no-goroutine-is-left-of-four-more-rounds", "four-more-rounds-have-leaked-no-goroutine"},
		{"no-send-is-refused-and-some-are-held", "no-send-is-rejected-and-some-are-held"},
		{"sends-to-the-other-partitions-go-on", "the-other-partitions-accept-sends"},
		{"the-full-partition-takes-sends-again", "partition/resumes"},
		{"the-pending-sends-have-their-answers", "each-pending-send-has-a-result"},
		{"the-refusal-is-the-quota-error-by-its-type", "rejection/has-quota-type"},
		{"the-same-client-makes-a-producer-that-sends", "the-same-client-creates-a-producer-that-sends"},
		{"the-same-producer-sends-or-says-at-once-that-it-is-dead", "send/succeeds-or-fails"},
		{"twenty-sends-during-the-block-are-taken", "queue/accepts-sends"},
		{"what-the-first-round-set-going-has-ended", "the-goroutines-of-the-first-round-have-settled"},
		{"what-was-acknowledged-is-read-back-once-and-in-order", "messages/stored"},
	},
	"pulsarsecurity": {
		{"it-sends-on-while-further-ones-expire", "the-producer-keeps-sending-while-more-tokens-expire"},
		{"no-send-succeeds-while-the-authority-is-unknown", "no-send-succeeds-while-the-ca-is-unknown"},
		{"the-producer-tried-a-few-logins", "the-producer-retries-with-a-backoff"},
	},
	"rocketmqlogin": {
		{"a-refused-send-is-tried-three-times-at-most", "a-rejected-send-is-tried-three-times-at-most"},
		{"the-consumer-was-refused", "the-consumer-has-made-calls-with-the-old-key"},
	},
	"rocketmqpop": {
		{"a-colliding-retry-was-answered-empty", "a-colliding-retry-got-an-empty-response"},
		{"a-fresh-client-is-taken", "a-fresh-client-registers-with-the-proxy"},
		{"and-acknowledges", "the-push-consumer-acknowledges-before-the-fault"},
		{"each-is-there-once", "each-failed-message-is-in-the-dead-letter-queue-once"},
		{"no-retry-is-answered-empty", "retry/never-empty"},
		{"none-comes-more-often-than-its-invisible-time-was-changed", "each-redelivery-follows-a-change-of-the-invisible-time"},
		{"some-retries-were-answered-empty", "some-retries-got-an-empty-response"},
		{"the-message-comes-again", "the-message-is-redelivered"},
		{"the-messages-of-the-lost-answer-are-consumed", "messages/redelivered"},
		{"the-push-consumer-has-what-was-sent-after-the-fault", "push-consumer/resumes"},
		{"the-queue-goes-on", "the-queue-resumes"},
		{"the-queue-goes-on-when-the-invisible-time-is-over", "the-queue-resumes-when-the-invisible-time-ends"},
		{"the-simple-consumer-has-what-was-sent-after-the-fault", "simple-consumer/resumes"},
		{"what-comes-after-it-is-found-in-order", "the-later-messages-arrive-in-order"},
	},
	"testenv/clients/kafkaclients": {
		{"the-same-producer-sends-a-batch", "batch/acknowledged"},
	},
	"testenv/clients/rocketmqclients": {
		{"it-gets-those-of-the-other-broker", "the-consumer-gets-the-messages-of-the-other-broker"},
	},
}
