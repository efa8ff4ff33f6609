package check

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The checks that only cases have. They observe a client's traffic and its calls, and need no numbered messages.
var (
	ClientStarts = define(Check{
		ID: "client/starts", Text: "the client works" + BeforeFault,
		Doc: "A call of a busy client succeeds before the first fault. A failure makes the case inconclusive.",
	})
	ClientRecovers = define(Check{
		ID: "client/recovers", Text: "the same client works steadily again",
		Doc: "A call of a busy client succeeds within the budget, and all calls of the next two seconds succeed without being slow.",
	})
	ClientNeverFails = define(Check{
		ID: "client/never-fails", Text: "no call fails",
		Doc: "No call of a busy client fails (with `NeverFailed`).",
	})
	ClientNoDataRace = define(Check{
		ID: "client/no-data-race", Text: "the race detector reports nothing",
		Doc: "Go's race detector reports nothing while the test runs (with `-race`).",
	})
	ConsumerKeepsCommitting = define(Check{
		ID: "consumer/keeps-committing", Text: "a group that committed before the fault commits after it", Symptom: evidence.Stall,
		Doc: "A group that committed before the first fault, and keeps consuming, sends a new commit within the budget " +
			"(in a case without a numbered topic).",
	})
	ConsumerRejoins = define(Check{
		ID: evidence.RejoinsCheck, Text: "a rejected member rejoins its group",
		Act: "it has kept a generation that the broker had rejected",
		Doc: "A member of a Kafka group does not keep using a generation that the broker has rejected (in a case).",
	})
	RequestsWorkAgain = define(Check{
		ID: evidence.RequestsCheck, Text: "the requests that worked before the fault work again", Symptom: evidence.Stall,
		Doc: "No request that worked before the fault only fails for the whole budget afterwards (in a case).",
	})
	ServiceKeepsRunning = define(Check{
		ID: "service/keeps-running", Text: "the service runs until its context is canceled",
		Doc: "The function of `RunService` neither returns nor panics, and a program does not exit, until it is told to stop.",
	})
	ServiceCloses = define(Check{
		ID: "service/closes", Text: "the service returns once its context is canceled", Limit: 30 * time.Second,
		Symptom: evidence.Stall, Act: hangs,
		Doc: "The function of `RunService` returns once its context is canceled, and a program exits after SIGTERM.",
	})
	BrokerStops = define(Check{
		ID: evidence.StopsCheck, Text: "the broker exits after SIGTERM", Limit: 40 * time.Second, Symptom: evidence.Stall,
		Act: "it has not exited when it was told to",
		Doc: "A graceful stop does not have to be turned into a kill (with `NoClient`). The result of any other case lists the kill.",
	})
	BrokerRestarts = define(Check{
		ID: evidence.RestartsCheck, Text: "the broker starts again", Symptom: evidence.Stall,
		Act: "it had worked before the fault",
		Doc: "A broker that has worked starts again after a fault (with `NoClient`).",
	})
	FaultMet = define(Check{
		ID: evidence.FaultMetCheck, Text: "the client meets the fault",
		Doc: "Each fault of a case affects the client. A failure makes the case inconclusive.",
	})
	FaultRecoverySeen = define(Check{
		ID: evidence.RecoverySeenCheck, Text: "the client uses the broker after the fault",
		Doc: "The links see the client use the broker during a recovery. A failure makes the case inconclusive.",
	})
)
