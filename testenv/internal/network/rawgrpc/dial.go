package rawgrpc

import (
	"math"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// Dial returns a plaintext connection whose calls use [Codec]. It connects in the background.
func Dial(address string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	//nolint:staticcheck // NewClient needs gRPC v1.63, and a tests module may pin an older version.
	return grpc.Dial("passthrough:///"+address, append(options,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.ForceCodec(Codec{}), grpc.MaxCallRecvMsgSize(math.MaxInt32)))...)
}
