package rocketmqproxy

import (
	"errors"
	"os"
	"testing"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
)

// TestMain keeps the client's log out of the home directory.
func TestMain(m *testing.M) {
	dir, err := testenv.ProcessDir()
	if err := errors.Join(err, os.Setenv("rocketmq.client.logRoot", dir)); err != nil {
		panic(err)
	}
	rmq.ResetLogger()
	os.Exit(tier.Cases(m, secondTier...))
}
