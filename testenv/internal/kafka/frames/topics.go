package frames

import "github.com/twmb/franz-go/pkg/kmsg"

// RequestedTopics returns the topics that a metadata request names, and nil for any other frame.
func RequestedTopics(frame []byte) (topics []string) {
	x := decodeRequest(frame)
	if x == nil {
		return nil
	}
	if request, ok := x.request.(*kmsg.MetadataRequest); ok {
		for _, t := range request.Topics {
			if t.Topic != nil {
				topics = append(topics, *t.Topic)
			}
		}
	}
	return topics
}
