package frames

import (
	"bytes"
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
)

// IsError is the condition that a response has an error, for the whole request or for a part of it. The errors with
// which a client learns the broker's versions and its own member ID do not count.
func IsError(frame []byte, f framing.Frame) bool {
	if f.Type == int(kmsg.ApiVersions) {
		return false
	}
	response := decodeAlone(frame, f)
	if response == nil {
		return false
	}
	top := fieldsOf(response)
	parts := slices.Concat([]reflect.Value{top}, children("Groups", top), children("Coordinators", top), Topic{}.partsOf(response), partitionsOf(response))
	return slices.ContainsFunc(parts, func(part reflect.Value) bool {
		if part.Kind() != reflect.Struct {
			return false
		}
		code := part.FieldByName("ErrorCode")
		return code.IsValid() && code.Int() != 0 && code.Int() != int64(kerr.MemberIDRequired.Code)
	})
}

// ExpiredCredentials returns the condition that a SaslAuthenticate request is the first reauthentication from now
// on, or repeats the credentials of that one.
func ExpiredCredentials() framing.Condition {
	var expired atomic.Pointer[[]byte]
	return func(frame []byte, f framing.Frame) bool {
		request, is := Request(frame).(*kmsg.SASLAuthenticateRequest)
		if !is {
			return false
		}
		if f.Reauthenticates {
			expired.CompareAndSwap(nil, new(bytes.Clone(request.SASLAuthBytes)))
		}
		return expired.Load() != nil && bytes.Equal(*expired.Load(), request.SASLAuthBytes)
	}
}

// SpoilCredentials is the editor of SaslAuthenticate requests that makes the broker reject them, with any mechanism.
func SpoilCredentials(frame []byte, take func() bool) *framing.Outcome {
	x := decodeRequest(frame)
	if x == nil || !take() {
		return nil
	}
	x.request.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes = []byte("expired")
	return &framing.Outcome{Forward: x.encodeRequest()}
}
