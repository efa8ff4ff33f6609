package pulsartest

import "github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"

const (
	wasStored   = "what was acknowledged is stored, in order"
	wasConsumed = "the same consumer reads all that was acknowledged"
	wasDequeued = "the same consumer gets the others"
	wasRead     = "the same reader reads the others"
)

// releasedTexts are the texts by which Combination.Fails may still name a check.
var releasedTexts = conformance.Aliases{
	"reference/works":          {"what is stored is read back", "messages are stored before the fault", "the last of them has its outcome"},
	"broker/enforces-quota":    {"the broker refuses each producer while the quota is exceeded"},
	"producer/starts":          {"messages are acknowledged before the fault", "a message is sent before the fault"},
	"topic/as-sent":            {"they are stored as they were sent"},
	"producer/resumes":         {"messages are acknowledged", "the next message is acknowledged"},
	"producer/returns":         {"the last send returns"},
	"producer/withholds-ack":   {"no message is acknowledged while the broker hangs"},
	"topic/no-loss":            {wasStored},
	"topic/no-duplicates":      {wasStored},
	"topic/order":              {wasStored},
	"topic/no-phantoms":        {wasStored},
	"consumer/starts":          {"the client reads before the fault"},
	"consumer/resumes":         {"the same consumer reads on", "the same consumer gets it", wasDequeued, wasRead},
	"consumer/complete":        {wasConsumed, wasDequeued, wasRead},
	"consumer/order":           {wasConsumed, wasDequeued, wasRead},
	"consumer/no-replay":       {wasRead},
	"consumer/no-early-commit": {"no message is acknowledged before it was handled", wasConsumed, wasDequeued},
	"consumer/commits-all":     {"it acknowledges all of it", "it acknowledges all of them"},
}
