package rewrite

import (
	"bytes"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// pulsarURLs lists the fields of PulsarApi.proto that hold a broker's URL, by the field of BaseCommand
// that contains them.
var pulsarURLs = map[protowire.Number][]protowire.Number{
	15: {3, 4}, // CLOSE_PRODUCER (PIP-307)
	16: {3, 4}, // CLOSE_CONSUMER
	24: {1, 2}, // LOOKUP_RESPONSE
	68: {3, 4}, // TOPIC_MIGRATED
}

// Pulsar returns the rewrite of Pulsar's commands, or nil without routes.
func Pulsar(routes Routes) Func {
	if len(routes) == 0 {
		return nil
	}
	return func(frame []byte) []byte {
		const header = 8 // the sizes of the frame and of its command
		// Commands with a URL have no payload.
		if len(frame) < header || int(binary.BigEndian.Uint32(frame[4:])) != len(frame)-header || !bytes.Contains(frame, []byte("://")) {
			return frame
		}
		command := mapFields(frame[header:], func(kind protowire.Number, content []byte) []byte {
			return mapFields(content, func(field protowire.Number, url []byte) []byte {
				scheme, address, _ := bytes.Cut(url, []byte("://"))
				if private, ok := routes[string(address)]; ok && slices.Contains(pulsarURLs[kind], field) {
					return []byte(string(scheme) + "://" + private)
				}
				return url
			})
		})
		sizes := binary.BigEndian.AppendUint32(nil, uint32(4+len(command)))
		return append(binary.BigEndian.AppendUint32(sizes, uint32(len(command))), command...)
	}
}

// mapFields returns a protobuf message with change applied to each length-delimited field. It returns
// a malformed message unchanged.
func mapFields(message []byte, change func(field protowire.Number, value []byte) []byte) []byte {
	var mapped []byte
	for rest := message; len(rest) > 0; {
		field, kind, size := protowire.ConsumeField(rest)
		if size < 0 {
			return message
		}
		raw := rest[:size]
		if kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(raw)
			value, _ := protowire.ConsumeBytes(raw[tag:])
			if next := change(field, value); !bytes.Equal(next, value) {
				raw = protowire.AppendBytes(bytes.Clone(raw[:tag]), next)
			}
		}
		mapped, rest = append(mapped, raw...), rest[size:]
	}
	return mapped
}
