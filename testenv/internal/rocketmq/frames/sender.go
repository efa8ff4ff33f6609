package frames

import (
	"encoding/json"
	"fmt"
)

// Sender returns the language and the protocol version in a whole, valid frame, or "" unless its header is JSON.
func Sender(frame []byte) string {
	var h struct {
		Language string
		Version  int
	}
	if json.Unmarshal(frame[headerAt:headerEnd(frame)], &h) != nil || h.Language == "" {
		return ""
	}
	return fmt.Sprintf("%s client, protocol version %d", h.Language, h.Version)
}

// Request returns the name and the code of a whole, valid request, and "" for a response or an unknown code.
func Request(frame []byte) (name string, code int) {
	h, _, err := readHeader(frame)
	if frameType, known := types[h.Code]; err == nil && known && h.Flag&isResponse == 0 {
		return names[frameType], h.Code
	}
	return "", 0
}
