package rawgrpc

import (
	"bytes"
	"fmt"
)

// Codec passes gRPC messages as *[]byte, without decoding them. Its name is proto, because that
// is the format of the messages.
type Codec struct{}

// Name returns the content's subtype.
func (Codec) Name() string { return "proto" }

// Marshal returns the bytes unchanged.
func (Codec) Marshal(v any) ([]byte, error) {
	b, is := v.(*[]byte)
	if !is {
		return nil, fmt.Errorf("encode %T: want *[]byte", v)
	}
	return *b, nil
}

// Unmarshal copies the bytes, which belong to the connection.
func (Codec) Unmarshal(data []byte, v any) error {
	b, is := v.(*[]byte)
	if !is {
		return fmt.Errorf("decode into %T: want *[]byte", v)
	}
	*b = bytes.Clone(data)
	return nil
}
