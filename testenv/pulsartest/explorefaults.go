package pulsartest

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/explore"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
)

// episodeRequests adds the faults of the topic to those of the request table.
func episodeRequests() []explore.Request {
	return append(requestTable().Episodes(addEpisodeFaults), explore.Request{
		Name: "topic", Weights: episodeWeights(1, 2), Causes: []string{"stream", "append"}, Faults: []explore.Fault{
			{Name: "partition-added", Dedicated: true, Inject: explore.OnTopic((*episodeTopic).grow)},
			{Name: "unloaded", Dedicated: true, Inject: explore.OnTopic((*episodeTopic).unloadFirst)},
		},
	})
}

func addEpisodeFaults(q *explore.Request, wire command) {
	command, response := wire.request, wire.response
	if command == "CLOSE_CONSUMER" { // Only Sweep injects faults into this command's response.
		response = ""
	}
	if number, known := frames.Type(command); known {
		q.Sent = explore.SentFrames(number)
	}
	for d, sent := range [...]string{link.Up: command, link.Down: response} {
		number, known := frames.Type(sent)
		if !known {
			continue
		}
		fromBroker := link.Direction(d) == link.Down
		network := explore.RequestFaults(number)
		if fromBroker {
			network = explore.ResponseFaults(number)
		}
		q.Faults = slices.Concat(q.Faults, network)
		for _, code := range frames.AllCodes(sent, fromBroker) {
			action, _ := frames.Fail(sent, fromBroker, code, "") // AllCodes returns only valid codes.
			f := explore.OnFrames(explore.ErrorName(code, fromBroker), number, link.Direction(d), explore.Always(action))
			f.Silent = code == "CLOSE_TO_LOST_BROKER"
			q.Faults = append(q.Faults, f)
		}
		if frames.NamesTopic(sent) {
			for _, code := range frames.FatalCodes(sent) {
				f := explore.OnFrames(explore.ErrorName(code, false), number, link.Up, explore.Always(frames.Reject(code)))
				f.Fatal = true
				f.Denies = true
				q.Faults = append(q.Faults, f)
			}
			// This fault imitates a broker that waits for its metadata store: it does not respond to this request, but
			// keeps serving the connection.
			ignored := explore.OnFrames("request-ignored", number, link.Up, explore.Always(framing.Drop()))
			ignored.Silent = true
			q.Faults = append(q.Faults, ignored)
		}
	}
}
