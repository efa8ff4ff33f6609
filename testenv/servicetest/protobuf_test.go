package servicetest

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
)

// withProtobuf returns a service whose directory has a schema with an import.
func withProtobuf(t testing.TB, selection, message string) Service {
	t.Helper()
	s := valid()
	s.Dir, s.Schema, s.Message = t.TempDir(), "shop/v1/"+selection, message
	require.NoError(t, os.MkdirAll(filepath.Join(s.Dir, "shop", "v1"), 0o700))
	for name, text := range map[string]string{
		"money.proto":  `syntax = "proto3"; package shop; message Money { sint32 cents = 1; }`,
		"broken.proto": `syntax = "proto3"; import "absent.proto";`,
		"order.proto": "\ufeff" + `syntax = "proto3"; package shop;
			import "shop/v1/money.proto"; import "google/protobuf/timestamp.proto";
			message Order { string id = 1; Money price = 2; google.protobuf.Timestamp at = 3; int64 number = 4; }
			message Refund { message Line { string id = 7; } }`,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(s.Dir, "shop", "v1", name), []byte(text), 0o600))
	}
	return s
}

func TestTemplateBecomesProtobufInConfluentsWireFormat(t *testing.T) {
	for selection, test := range map[string]struct{ text, prefix, message string }{
		"order.proto": {
			`{"id": "a", "price": {"cents": -2}, "at": "1970-01-01T00:00:05Z"}`,
			"\x00\x00\x00\x00\x02\x00", "\x0a\x01a\x12\x02\x08\x03\x1a\x02\x08\x05",
		},
		"order.proto#Refund.Line": {`{"id": "a"}`, "\x00\x00\x00\x00\x02\x04\x02\x00", "\x3a\x01a"},
	} {
		s, err := withProtobuf(t, selection, "").parse()
		require.NoError(t, err)
		message, err := s.schema.encode(test.text)
		require.NoError(t, err)
		assert.Equal(t, test.message, string(message))
		assert.Equal(t, test.prefix, string(s.schema.register(&registry{subjects: map[string][]int{}}, []string{"orders"})))
	}
}

func TestRegistryHasAProtobufSchemaWithItsImportsInBothForms(t *testing.T) {
	s, err := withProtobuf(t, "order.proto", "").parse()
	require.NoError(t, err)
	g, err := listenAsRegistry(t.Context())
	require.NoError(t, err)
	defer g.server.Close()
	s.schema.register(g, []string{"orders"})
	get := func(path string) (got registered) {
		response, err := http.Get(g.url + path)
		require.NoError(t, err)
		defer response.Body.Close()
		require.NoError(t, json.NewDecoder(response.Body).Decode(&got))
		return got
	}
	order := get("/subjects/orders-value/versions/latest")
	assert.Contains(t, order.Schema, "message Order")
	assert.JSONEq(t, `[{"name": "shop/v1/money.proto", "subject": "shop/v1/money.proto", "version": 1}]`, string(order.References))
	assert.Contains(t, get("/subjects/shop%2Fv1%2Fmoney.proto/versions/1").Schema, "message Money")
	raw, err := base64.StdEncoding.DecodeString(get("/schemas/ids/2?format=serialized").Schema)
	require.NoError(t, err)
	var file descriptorpb.FileDescriptorProto
	require.NoError(t, proto.Unmarshal(raw, &file))
	assert.Equal(t, "Order", file.GetMessageType()[0].GetName())
}

func TestMistakeInAProtobufSchemaOrTemplateIsNamed(t *testing.T) {
	for says, given := range map[string][2]string{
		`no message "Invoice"; it has [shop.Order shop.Refund`: {"order.proto#Invoice", ""},
		`unknown field "total"`:                                {"order.proto", `{"id": "{id}", "total": 1}`},
		"in a string":                                          {"order.proto", `{"number": "{id}"}`},
		"absent.proto":                                         {"broken.proto", ""},
		"no such file":                                         {"missing.proto", ""},
	} {
		_, _, err := withProtobuf(t, given[0], given[1]).Plan()
		assert.ErrorContains(t, err, says)
	}
}
