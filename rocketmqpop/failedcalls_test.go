package rocketmqpop

import (
	"testing"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/brokerfault/brokerfault/testenv"
)

// failing returns rules for the two ways in which a call can fail: with an error of the
// connection, and with an error in the proxy's response. In both cases the call does not reach the
// proxy. Each rule applies once.
func failing(t *testing.T, method string, response proto.Message) []*testenv.RelayRule {
	t.Helper()
	rejected, err := proto.Marshal(response)
	require.NoError(t, err)
	return []*testenv.RelayRule{
		{Method: method, Unmade: true, Fail: status.Error(codes.Unavailable, "the proxy is unavailable")},
		{Method: method, Unmade: true, Answer: rejected},
	}
}

var internalError = &v2.Status{Code: v2.Code_INTERNAL_SERVER_ERROR, Message: "the broker is unavailable"}
