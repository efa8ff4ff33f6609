package rocketmqkit

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv"
)

// RedirectLog moves the log, which all clients of the process share, from the home directory to a temporary file, and
// returns that file's path. Call it in TestMain. It panics on an error.
func RedirectLog() string {
	const name = "client.log"
	dir, err := testenv.ProcessDir()
	if err := errors.Join(err, os.Setenv(rmq.CLIENT_LOG_ROOT, dir), os.Setenv(rmq.CLIENT_LOG_FILENAME, name)); err != nil {
		panic(err)
	}
	rmq.ResetLogger()
	return filepath.Join(dir, name)
}

// Client is a producer or a consumer.
type Client interface {
	Start() error
	GracefulStop() error
}

// Start starts a client, and stops it at the end of the test. name is its name in the output, such as "the producer".
// The start has a time limit, because a consumer's start hangs if the proxy does not know its group.
func Start(env *testenv.Env, name string, client Client) {
	env.Within(name+" starts", 20*time.Second, testenv.NoRetry(func(context.Context) error { return client.Start() }))
	env.CloseAtEnd(name, func() { _ = client.GracefulStop() })
}
