package numbered

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
)

func TestValueAndNumberAsTextMeanTheSameMessage(t *testing.T) {
	parse := func(number string) uint64 {
		n, _ := strconv.ParseUint(number, 10, 64)
		return n
	}
	for name, spec := range map[string]Spec{
		"text": {},
		"protobuf": {
			Encode: func(number string) []byte {
				value, _ := proto.Marshal(wrapperspb.UInt64(parse(number)))
				return value
			},
			Decode: func(value []byte) (string, error) {
				var m wrapperspb.UInt64Value
				err := proto.Unmarshal(value, &m)
				return fmt.Sprint(m.GetValue()), err
			},
		},
		"fixed width": {
			Encode: func(number string) []byte { return binary.BigEndian.AppendUint64(nil, parse(number)) },
			Decode: func(value []byte) (string, error) { return fmt.Sprint(binary.BigEndian.Uint64(value)), nil },
		},
		"unchecked prefix": {
			Encode: func(number string) []byte { return []byte("#" + number) },
			Decode: func(value []byte) (string, error) { return string(value[1:]), nil },
		},
	} {
		t.Run(name, func(t *testing.T) {
			topic := &base{spec: spec, history: history.New(history.Promises{Base: highestBase})}
			topic.form = clientcall.Form{Encode: spec.Encode, Decode: topic.decode}
			for id := range topic.history.Send(history.Reference, 2000).IDs() {
				number := topic.history.Promises().Value(id)
				require.Equal(t, number, topic.form.Value([]byte(number)))
				require.Equal(t, number, topic.form.Value(topic.form.Stored(number)))
			}
		})
	}
}
