package rocketmqtest

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

// WrongTopic also checks the group: the broker rejects an unknown one, so such a consumer never starts.
func (d *driver) WrongTopic() error {
	topics, groups := hooks.OfRocketMQ(d.broker).Requested()
	return d.wrongName(topics, groups)
}

func (d *driver) wrongName(topics, groups []string) error {
	// A call that is still arriving has no name yet.
	isIrrelevant := func(name string) bool { return name == "" || slices.Contains(d.earlier, name) }
	topics = slices.DeleteFunc(topics, isIrrelevant)
	groups = slices.DeleteFunc(groups, isIrrelevant)
	// Libraries look up these topics for their own use.
	topics = slices.DeleteFunc(topics, func(t string) bool {
		return t == "TBW102" || strings.HasPrefix(t, "%") || strings.HasPrefix(t, "RMQ_SYS_")
	})
	if len(groups) > 0 && !slices.Contains(groups, d.group) {
		return d.otherGroup(groups[0])
	}
	const advice = "it must use the topic that it is given"
	if len(topics) > 0 && !slices.Contains(topics, d.topic) {
		return fmt.Errorf("the client uses the topic %q instead of %q: %s", topics[0], d.topic, advice)
	}
	// The client's latest error also shows a wrong name in claims without a relay, and for a consumer whose producer
	// uses the right topic.
	text, _ := d.latestError.Load().(string)
	if _, group, unknown := strings.Cut(text, "group not found: "); unknown && !strings.Contains(group, d.group) {
		return d.otherGroup(group)
	}
	if noRoute.MatchString(text) && !strings.Contains(text, d.topic) {
		return fmt.Errorf("the client uses another topic than %q: %s: %s", d.topic, advice, text)
	}
	return nil
}

func (d *driver) otherGroup(name string) error {
	return fmt.Errorf("the client uses the group %q instead of %q: it must use the group that it is given", name, d.group)
}

// noRoute matches the errors of both libraries for an unknown topic, which include its name.
var noRoute = regexp.MustCompile(`No topic route info|route info not found`)

// noted keeps an error of Produce or Consume for WrongTopic.
func (d *driver) noted(err error) error {
	if err != nil {
		d.latestError.Store(err.Error())
	}
	return err
}

// WrongGroup has nothing to check once a consumer has started.
func (d *driver) WrongGroup(context.Context) error { return nil }
