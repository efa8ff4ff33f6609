package up

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

// Topic is one to create.
type Topic struct {
	// Partitions of zero is one, or for Pulsar a topic without partitions.
	Partitions int
	// Type is that of a RocketMQ topic, in capitals. Empty is NORMAL.
	Type string
}

// ParseTopic reads NAME or NAME=PARTITIONS. For RocketMQ, either may end with :TYPE.
func ParseTopic(broker, text string) (name string, t Topic, err error) {
	rest, kind, hasType := strings.Cut(text, ":")
	if hasType && broker == "rocketmq" { // The name of a Pulsar topic can have colons.
		text, t.Type = rest, strings.ToUpper(kind)
		if !slices.Contains([]string{"NORMAL", "FIFO", "DELAY", "TRANSACTION"}, t.Type) {
			return "", t, errors.New("the type is normal, fifo, delay or transaction")
		}
	}
	name, partitions, hasPartitions := strings.Cut(text, "=")
	switch {
	case hasType && broker == "kafka", strings.Contains(partitions, ":"):
		return "", t, errors.New("only the topics of RocketMQ have a type")
	case name == "", hasPartitions && !isBetween(partitions, 1, 1000):
		return "", t, errors.New("it takes NAME, or NAME=PARTITIONS with 1 to 1000 partitions")
	}
	t.Partitions, _ = strconv.Atoi(partitions) // Empty is zero.
	return name, t, nil
}
