package rawgrpc

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"
)

// through forwards messages in both directions, as they arrive.
func (r *Relay) through(ctx context.Context, method string, call *Call, client grpc.ServerStream) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends the call to the server, for whatever reason this one ended
	defer func() { r.ended(call, err) }()
	server, err := r.conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err != nil {
		return err
	}
	if err := server.SendMsg(&call.Request); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	// upstream returns when the client's stream ends, which gRPC ends when the handler returns.
	go upstream(client, server)
	for {
		var answer []byte
		if err := server.RecvMsg(&answer); err != nil {
			return unlessEOF(err)
		}
		r.heard(call, answer)
		if err := client.SendMsg(&answer); err != nil {
			return err
		}
	}
}

// upstream forwards the client's messages after the first one.
func upstream(client grpc.ServerStream, server grpc.ClientStream) {
	for {
		var message []byte
		if err := client.RecvMsg(&message); err != nil {
			if errors.Is(err, io.EOF) {
				_ = server.CloseSend()
			}
			return
		}
		if server.SendMsg(&message) != nil {
			return // the reason comes with the server's answers
		}
	}
}

func unlessEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
