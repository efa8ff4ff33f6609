package rocketmqclients

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/brokerfault/brokerfault/testenv"
)

var underTest = testenv.Client{Module: "github.com/apache/rocketmq-client-go/v2", Symbol: rocketmq.NewProducer}

// unreleased is the newest commit of the client that was tested. There is no release after v2.1.2.
const unreleased = "v2.1.3-0.20251226070945-2173d070fd1b"

// notReported is the Open text of a known bug that has no public report.
const notReported = "no public report was found"

// logFile redirects the log that all clients of the process share, and returns its path.
var logFile = sync.OnceValue(func() string {
	dir, err := testenv.ProcessDir()
	if err != nil {
		panic(err)
	}
	file := filepath.Join(dir, "client.log")
	if err := rlog.SetOutputPath(file); err != nil {
		panic(err)
	}
	return file
})

// copyLog returns a function that copies everything the process's clients have logged since the call to copyLog.
func copyLog(to io.Writer) func() {
	before, _ := os.ReadFile(logFile()) // The file does not exist until the first line is logged.
	return func() {
		text, err := os.ReadFile(logFile())
		if err != nil || len(text) < len(before) {
			_, _ = fmt.Fprintf(to, "there is no log of the client: %v\n", err)
			return
		}
		_, _ = to.Write(text[len(before):])
	}
}

func sendSync(ctx context.Context, p rocketmq.Producer, topic, value string) (*primitive.SendResult, error) {
	result, err := p.SendSync(ctx, primitive.NewMessage(topic, []byte(value)))
	return result, clientGoOutcome(result, err)
}

// clientGoOutcome returns err, or an error for a failed flush or replication, which the client reports only as a
// status.
func clientGoOutcome(result *primitive.SendResult, err error) error {
	if err == nil && result.Status != primitive.SendOK {
		return fmt.Errorf("message not acknowledged: send status %d", result.Status)
	}
	return err
}
