package rocketmq

import (
	"bytes"
	"cmp"
	"compress/zlib"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

const (
	pullMessage = 11
	// ofSubscription is the system flag of a pull that carries its subscription (PullSysFlag.java), so that the broker
	// does not look up the group's.
	ofSubscription = 4
	// readingGroup is a group that every broker has, for tools (MixAll.java).
	readingGroup = "TOOLS_CONSUMER"
)

// Messages returns the bodies of the messages that a queue retains, in its order.
func (s Server) Messages(ctx context.Context, topic string, queue int) (bodies []string, err error) {
	var messages []Message
	for tried := int64(-1); tried < 0 || err != nil; {
		first, errFirst := s.MinOffset(ctx, topic, queue)
		// A failed read is retried only if the minimum offset has moved, which means that messages expired during the read.
		if errFirst != nil || first == tried {
			return nil, cmp.Or(errFirst, err)
		}
		tried = first
		messages, err = s.Read(ctx, topic, queue, first)
	}
	for _, m := range messages {
		bodies = append(bodies, m.Body)
	}
	return bodies, nil
}

// Message is a stored message. Its producer chooses the ID and, on a FIFO topic, the message Group.
type Message struct {
	Body, ID, Group string
	// Properties holds all of the message's properties, or is nil.
	Properties map[string]string
}

// Origin returns the topic from which a broker has moved a message to a group's dead letters. It is empty if the message
// does not say, as one does that a producer has sent there.
func (m Message) Origin(group string) string {
	topic := m.Properties["RETRY_TOPIC"]
	// The retry topic of a gRPC consumer is named after the group and the topic, with one of two separators (KeyBuilder.java).
	if rest, isRetry := strings.CutPrefix(topic, "%RETRY%"+group); isRetry {
		return rest[min(1, len(rest)):]
	}
	return topic
}

// Read returns the messages of a queue from an offset to its end.
func (s Server) Read(ctx context.Context, topic string, queue int, from int64) (messages []Message, err error) {
	if err := s.Scan(ctx, topic, queue, from, func(m Message) { messages = append(messages, m) }); err != nil {
		return nil, err
	}
	return messages, nil
}

// Scan calls read for each message that [Server.Read] would return, and keeps none of them.
func (s Server) Scan(ctx context.Context, topic string, queue int, from int64, read func(Message)) error {
	end, err := s.MaxOffset(ctx, topic, queue)
	if err != nil {
		return err
	}
	for next := from; next < end; {
		response, err := s.call(ctx, command{Code: pullMessage, Fields: map[string]string{
			"consumerGroup": readingGroup, "topic": topic, "queueId": strconv.Itoa(queue),
			"queueOffset": strconv.FormatInt(next, 10), "maxMsgNums": "32", "sysFlag": strconv.Itoa(ofSubscription),
			"commitOffset": "0", "suspendTimeoutMillis": "0", "subVersion": "0", "subscription": "*", "expressionType": "TAG",
		}})
		if err != nil {
			return fmt.Errorf("pull from %q at offset %d: %w", topic, next, err)
		}
		some, err := decodeMessages(response.Body)
		if err != nil {
			return fmt.Errorf("decode the messages of %q from offset %d on: %w", topic, next, err)
		}
		if len(some) == 0 {
			return fmt.Errorf("pull from %q at offset %d: the response has no messages", topic, next)
		}
		for _, m := range some {
			read(m)
		}
		next += int64(len(some))
	}
	return nil
}

// The offsets and flags of a stored message (MessageDecoder.java).
const (
	systemFlagAt   = 36
	bornHostAt     = 48
	bodyCompressed = 1 << 0
	bornHostIPv6   = 1 << 4
	storeHostIPv6  = 1 << 5
)

var errCutShort = errors.New("truncated message")

func decodeMessages(messages []byte) ([]Message, error) {
	var decoded []Message
	for len(messages) > 0 {
		if len(messages) < bornHostAt {
			return nil, errCutShort
		}
		size := int(binary.BigEndian.Uint32(messages))
		if size < bornHostAt || size > len(messages) {
			return nil, errCutShort
		}
		flags := binary.BigEndian.Uint32(messages[systemFlagAt:])
		// Each host takes 4 or 16 bytes plus a port, with an 8-byte timestamp between them. The delivery count and the
		// transaction offset take 12 bytes before the body's length.
		bodyAt := bornHostAt + 8 + 8 + 8 + 12
		for _, ipv6 := range []uint32{bornHostIPv6, storeHostIPv6} {
			if flags&ipv6 != 0 {
				bodyAt += 12
			}
		}
		if size < bodyAt+4 {
			return nil, errCutShort
		}
		length := int(binary.BigEndian.Uint32(messages[bodyAt:]))
		if length > size-bodyAt-4 {
			return nil, errCutShort
		}
		body := messages[bodyAt+4 : bodyAt+4+length]
		rest := messages[bodyAt+4+length : size]
		body, err := decompress(flags, body)
		if err != nil {
			return nil, fmt.Errorf("decompress a body: %w", err)
		}
		all := messageProperties(rest)
		decoded = append(decoded, Message{Body: string(body), ID: all[idProperty], Group: all[groupProperty], Properties: all})
		messages = messages[size:]
	}
	return decoded, nil
}

// Names and separators of a message's properties (MessageConst.java).
const (
	idProperty, groupProperty = "UNIQ_KEY", "__SHARDINGKEY"
	nameEnd, valueEnd         = "\x01", "\x02"
)

// messageProperties parses the bytes after a body, which hold the topic and the properties, each with a length prefix.
func messageProperties(rest []byte) (all map[string]string) {
	if len(rest) == 0 {
		return nil
	}
	topicBytes := int(rest[0])
	propertiesAt := min(len(rest), 1+topicBytes+2)
	for pair := range strings.SplitSeq(string(rest[propertiesAt:]), valueEnd) {
		if name, value, found := strings.Cut(pair, nameEnd); found {
			if all == nil {
				all = map[string]string{}
			}
			all[name] = value
		}
	}
	return all
}

const sendBatch = 320

// The errors of a send that a retry would get again.
var (
	// ErrTooLarge means that the messages of a request exceed the broker's limit.
	ErrTooLarge = errors.New("the request is too large")
	// ErrProperties means that the protocol cannot carry a message's properties.
	ErrProperties = errors.New("invalid properties")
)

// SendMessages stores messages in a queue with one request. It leaves out empty properties, and chooses the IDs.
func (s Server) SendMessages(ctx context.Context, topic string, queue int, messages []Message) error {
	var batch []byte
	for _, m := range messages {
		all := map[string]string{idProperty: rand.Text(), groupProperty: m.Group}
		maps.Copy(all, m.Properties)
		body, properties := m.Body, ""
		for name, value := range all {
			if strings.ContainsAny(name+value, nameEnd+valueEnd) {
				return fmt.Errorf("%w: the property %.40q contains the byte 1 or 2, which RocketMQ uses as separators", ErrProperties, name)
			}
			if value != "" {
				properties += name + nameEnd + value + valueEnd
			}
		}
		if len(properties) > math.MaxInt16 {
			return fmt.Errorf("%w: they have %d bytes, and RocketMQ takes %d", ErrProperties, len(properties), math.MaxInt16)
		}
		// Size, magic number, checksum, flag and body length (MessageDecoder.encodeMessage).
		for _, n := range []int{5*4 + len(body) + 2 + len(properties), 0, 0, 0, len(body)} {
			batch = binary.BigEndian.AppendUint32(batch, uint32(n))
		}
		batch = append(batch, body...)
		batch = binary.BigEndian.AppendUint16(batch, uint16(len(properties)))
		batch = append(batch, properties...)
	}
	if len(batch) > maxFrame-headerBytes { // The broker would only disconnect.
		return fmt.Errorf("send to %q: %w: %d bytes exceed the limit of a frame", topic, ErrTooLarge, len(batch))
	}
	// The letters are those of SendMessageRequestHeaderV2.java. Release 5.2 fails on a request without "k", the unit mode.
	response, err := s.call(ctx, command{Code: sendBatch, Body: batch, Fields: map[string]string{
		"a": "brokerfault", "b": topic, "c": "TBW102", "d": "1", "e": strconv.Itoa(queue), "f": "0",
		"g": strconv.FormatInt(time.Now().UnixMilli(), 10), "h": "0", "i": "", "j": "0", "k": "false", "m": "true",
	}})
	// The encoder of a batch throws an exception, which has no code of its own (MessageExtEncoder.java).
	if response.Code == messageIllegal || response.Code == systemError && strings.Contains(response.Remark, "size exceeded") {
		err = fmt.Errorf("%w: %w", ErrTooLarge, err)
	}
	if err != nil {
		return fmt.Errorf("send to %q: %w", topic, err)
	}
	return nil
}

// The compression types in a message's system flags (MessageSysFlag.java). Older clients set none, and use zlib.
const (
	codecShift = 8
	lz4Codec   = 1 << codecShift
	zstdCodec  = 2 << codecShift
	zlibCodec  = 3 << codecShift
	codecMask  = 7 << codecShift
)

// maxBody bounds a decompressed body, at eight times the clients' default message limit.
const maxBody = 32 << 20

func decompress(flags uint32, body []byte) ([]byte, error) {
	if flags&bodyCompressed == 0 {
		return body, nil
	}
	var r io.Reader
	switch codec := flags & codecMask; codec {
	case 0, zlibCodec:
		var err error
		if r, err = zlib.NewReader(bytes.NewReader(body)); err != nil {
			return nil, err
		}
	case lz4Codec:
		r = lz4.NewReader(bytes.NewReader(body))
	case zstdCodec:
		decoder, err := zstd.NewReader(bytes.NewReader(body), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxBody))
		if err != nil {
			return nil, err
		}
		defer decoder.Close()
		r = decoder
	default:
		return nil, fmt.Errorf("unknown compression type %d", codec>>codecShift)
	}
	plain, err := io.ReadAll(io.LimitReader(r, maxBody+1))
	if len(plain) > maxBody {
		return nil, fmt.Errorf("it has more than %d MiB", maxBody>>20)
	}
	return plain, err
}
