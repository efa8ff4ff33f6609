package rocketmq

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// subjectOf returns what a call to the proxy is about. A consumer often takes the queues in turn, and the proxy need not
// use the one that it names, so a call has no partition.
func subjectOf(method string, message []byte) (s requestlog.Subject) {
	request := fields(message)
	first := FirstResource(request)
	second := request.Nested(2).Text(2)
	switch method {
	case SendMessage:
		const properties, messageType = 3, 6
		s.Topic = FirstResource(request.Nested(1))
		kind := request.Nested(1).Nested(properties).Uint(messageType)
		s.Options = map[uint64]string{2: "FIFO", 3: "delayed", 4: "transactional"}[kind]
	case ReceiveMessage:
		s.Group = first
		s.Topic = FirstResource(request.Nested(2))
		s.Options = optionsOfReceive(request)
	case AckMessage, forwardMessage, "ChangeInvisibleDuration":
		s.Group = first
		s.Topic = second
	case "QueryAssignment":
		s.Topic = first
		s.Group = second
	case "QueryRoute", "RecallMessage":
		s.Topic = first
	case "EndTransaction":
		const resolution, source = 4, 5
		s.Topic = first
		commits := request.Uint(resolution) == 1
		rollsBack := request.Uint(resolution) == 2
		isAfterCheck := request.Uint(source) == 2
		s.Options = frames.DescribeResolution(commits, rollsBack, isAfterCheck)
	case "Heartbeat", "NotifyClientTermination":
		s.Group = first
	}
	return s
}

func durationOf(d fields) time.Duration {
	return time.Duration(d.Uint(1))*time.Second + time.Duration(d.Uint(2))
}

func optionsOfReceive(request fields) string {
	const sql = 2
	renews := request.Uint(6) != 0
	invisible := durationOf(request.Nested(5)).Round(time.Second)
	filter := frames.DescribeFilter(request.Nested(3).Text(2), request.Nested(3).Uint(1) == sql)
	return seq.Join(", ", filter, seq.When(!renews, "invisible for "+invisible.String()))
}

// resultOf returns what the responses say. The result has no position, because offsets from different queues do not
// form a range.
func resultOf(call rawgrpc.Call) (r requestlog.Result) {
	const queueID, queueOffset, attempt, sendOffset = 13, 14, 16, 4
	if code := statusOf(call); !slices.Contains([]uint64{0, popOK, messageNotFound}, code) {
		return requestlog.Result{Error: codeOf(tally.Kind{}, code).Name}
	}
	for _, response := range call.Answers {
		switch content := fields(response).Nested(2); {
		case call.Method == ReceiveMessage && content != nil:
			properties := content.Nested(3)
			r.HasMessages = true
			r.Values = fmt.Sprintf("offset %d of queue %d", properties.Uint(queueOffset), properties.Uint(queueID))
			if properties.Uint(attempt) > 1 {
				r.Redeliveries++
			}
		case call.Method == SendMessage && content != nil:
			r.Values = fmt.Sprintf("offset %d of its queue", content.Uint(sendOffset))
		case call.Method == "QueryAssignment":
			r.Values = "assignments " + strconv.Itoa(len(fields(response).Repeated(2)))
		case call.Method == "ChangeInvisibleDuration":
			r.Values = "invisible for " + durationOf(fields(call.Request).Nested(4)).String()
		}
	}
	return r
}
