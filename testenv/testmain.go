package testenv

import (
	"fmt"
	"os"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

// ProcessDir creates a directory that is removed when the test process exits or is killed. Use it for
// a client's process-wide files, such as its log. TestMain may call it.
func ProcessDir() (string, error) {
	if supervisor.Supported() != nil {
		return os.MkdirTemp("", "brokerfault-") // TestMain must continue, so that the cases can say why they do not run.
	}
	session, err := supervisor.Current()
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(session.Dir, "process-")
	if err != nil {
		return "", fmt.Errorf("make a directory of the test process: %w", err)
	}
	return dir, nil
}

// Tests is a [testing.M], or a wrapper of one.
type Tests interface{ Run() (exitCode int) }

// StopBrokersAfter returns m with a Run method that also stops the brokers that the tests have left for reuse. Those
// otherwise run until the process exits, so a leak detector would report their goroutines:
//
//	func TestMain(m *testing.M) { goleak.VerifyTestMain(testenv.StopBrokersAfter(m)) }
func StopBrokersAfter(m Tests) Tests { return stoppingBrokers{m} }

type stoppingBrokers struct{ m Tests }

func (s stoppingBrokers) Run() int {
	defer lease.CloseIdleConnections()
	defer processScheduler.StopIdle()
	return s.m.Run()
}

// KafkaVersions returns the Kafka versions to test a claim on: the given ones and the default. If BROKERFAULT_KAFKA is
// set, it returns that version alone. If the setting names an image, the version is empty, as in KafkaSpec.
func KafkaVersions(these ...string) []string {
	settings.DisableCacheIfUntracked() // The versions may decide whether any case starts.

	s, _ := settings.FromEnvironment() // New reports invalid settings.
	if os.Getenv("BROKERFAULT_KAFKA") != "" {
		if settings.IsImage(s.Kafka) {
			return []string{""}
		}
		return []string{s.Kafka}
	}
	all := append([]string{s.Kafka}, these...)
	slices.Sort(all)
	return slices.Compact(all)
}
