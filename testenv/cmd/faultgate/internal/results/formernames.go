package results

import (
	"regexp"
	"slices"
	"strings"
)

// formerNames has the claims of the suites that have taken over from a case, so that commands written with
// its name keep working.
var formerNames = map[string][]string{
	"kafkametadata/all-brokers-down": {"kafkatest/all-brokers-down/franz-go"},
	"kafkametadata/leader-moved":     {"kafkatest/leader-killed/franz-go", "kafkatest/partitions-move/franz-go"},
	"kafkametadata/seed-cut":         {"kafkatest/bootstrap-cut/franz-go"},
	"rocketmqpop/broker-kill":        {"rocketmqtest/broker-killed/rocketmq-clients-fifo", "rocketmqtest/broker-killed/rocketmq-clients-simple"},
}

// Each kafkatest/CLAIM/franz-go was also kafkaclients/CLAIM/franz-go. That package has other clients, so only a
// pattern that names franz-go means those.
func namesFranzGoCopy(pattern *regexp.Regexp) bool {
	return strings.Contains(pattern.String(), "kafkaclients/") && strings.Contains(pattern.String(), "franz-go")
}

// wasNamed reports whether the pattern matches a former name of this case.
func wasNamed(name string, pattern *regexp.Regexp) bool {
	for former, successors := range formerNames {
		if slices.Contains(successors, name) && pattern.MatchString(former) {
			return true
		}
	}
	claim, inSuite := strings.CutPrefix(name, "kafkatest/")
	return inSuite && strings.HasSuffix(claim, "/franz-go") && namesFranzGoCopy(pattern) && pattern.MatchString("kafkaclients/"+claim)
}

// WasName reports whether the pattern may match the former name of a case.
func WasName(pattern *regexp.Regexp) bool {
	for former := range formerNames {
		if pattern.MatchString(former) {
			return true
		}
	}
	return namesFranzGoCopy(pattern)
}
