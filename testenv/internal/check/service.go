package check

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The checks of a program that is tested from outside.
var (
	ServiceStarts = define(Check{
		ID: "service/starts", Text: "the service handles messages before the fault", Limit: 90 * time.Second,
		Doc: "The service connects, uses the given topics and group, and a message of each key reaches the output. " +
			"A failure makes the case inconclusive.",
	})
	ServiceResumes = define(Check{
		ID: "service/resumes", Text: "new messages reach the output", Limit: 90 * time.Second, Symptom: evidence.Stall,
		Doc: "After a fault, a new message of each key reaches the output within `-recovery`. " +
			"A service that is steadily working off its backlog by then may finish it.",
	})
	ServiceStaysUp = define(Check{
		ID: "service/stays-up", Text: "the service does not keep exiting after the fault", Symptom: evidence.Violation,
		Doc: "Fewer than five processes that were started after the fault exit by themselves.",
	})
	ServiceExits = define(Check{
		ID: "service/exits", Text: "the service exits when it is asked to", Limit: 30 * time.Second,
		Act: "its process does not exit, which no fault excuses",
		Doc: "The service exits within `-grace` after SIGTERM or the end of stdin. During an outage it is a warning, " +
			"and the grace period begins again afterwards.",
	})
	ServiceState = define(Check{
		ID: "service/state", Text: "the verify command passes", Symptom: evidence.Violation,
		Doc: "After a fault, the command of `-verify` passes for all accepted messages within `-recovery`. No message is sent meanwhile.",
	})
)
