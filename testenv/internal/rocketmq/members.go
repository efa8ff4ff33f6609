package rocketmq

import (
	"context"
	"encoding/json"
	"fmt"
)

const (
	getConsumers = 38
	unlockQueues = 42
)

// Members returns the client IDs of a group's remoting consumers.
func (s Server) Members(ctx context.Context, group string) ([]string, error) {
	response, err := s.call(ctx, command{Code: getConsumers, Fields: map[string]string{"consumerGroup": group}})
	if response.Code == systemError { // the group is empty
		return nil, nil
	}
	var list struct {
		IDs []string `json:"consumerIdList"`
	}
	if err == nil {
		err = json.Unmarshal(response.Body, &list)
	}
	if err != nil {
		return nil, fmt.Errorf("list the members of %q: %w", group, err)
	}
	return list.IDs, nil
}

// Unlock releases an orderly consumer's locks on the first broker's queues, which otherwise last a minute.
func (s Server) Unlock(ctx context.Context, group, member, topic string, queues int) error {
	var all []map[string]any
	for queue := range queues {
		all = append(all, map[string]any{"topic": topic, "brokerName": BrokerName(1), "queueId": queue})
	}
	body, err := json.Marshal(map[string]any{"consumerGroup": group, "clientId": member, "mqSet": all})
	if err == nil {
		_, err = s.call(ctx, command{Code: unlockQueues, Body: body})
	}
	if err != nil {
		return fmt.Errorf("unlock the queues of %q: %w", member, err)
	}
	return nil
}
