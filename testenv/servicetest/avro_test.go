package servicetest

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hamba/avro/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const orderSchema = `{"type": "record", "name": "Order", "fields": [
	{"name": "id", "type": "string"},
	{"name": "count", "type": "int", "default": -3},
	{"name": "price", "type": ["null", "long", "double"], "default": null},
	{"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}, "default": "PAID"},
	{"name": "tags", "type": {"type": "map", "values": {"type": "array", "items": "boolean"}}, "default": {"a": [true]}},
	{"name": "hash", "type": {"type": "fixed", "name": "Hash", "size": 2}, "default": "\u00ffa"},
	{"name": "raw", "type": "bytes", "default": "\u00fe"},
	{"name": "next", "type": ["null", "Order"], "default": null}]}`

type order struct {
	ID    string            `avro:"id"`
	Count int               `avro:"count"`
	Price any               `avro:"price"`
	State string            `avro:"state"`
	Tags  map[string][]bool `avro:"tags"`
	Hash  [2]byte           `avro:"hash"`
	Raw   []byte            `avro:"raw"`
	Next  *order            `avro:"next"`
}

func TestTemplateBecomesTheAvroThatALibraryReads(t *testing.T) {
	schema := avro.MustParse(orderSchema)
	message, err := encodeAvro(schema, `{"id": "a", "count": 7, "price": 1.5, "state": "NEW", "tags": {}, "hash": "xy", "raw": "z", "next": {"id": "b"}}`)
	require.NoError(t, err)
	var got order
	require.NoError(t, avro.Unmarshal(schema, message, &got))
	defaults := order{ID: "b", Count: -3, State: "PAID", Tags: map[string][]bool{"a": {true}}, Hash: [2]byte{0xff, 'a'}, Raw: []byte{0xfe}}
	assert.Equal(t, order{"a", 7, 1.5, "NEW", map[string][]bool{}, [2]byte{'x', 'y'}, []byte("z"), &defaults}, got)
}

func TestTemplateThatDoesNotFitTheSchemaIsAMistake(t *testing.T) {
	file := filepath.Join(t.TempDir(), "order.avsc")
	require.NoError(t, os.WriteFile(file, []byte("\ufeff"+orderSchema), 0o600))
	for message, says := range map[string]string{
		`{"id": "{id}"`:                   "not valid JSON",
		`{"id": {id}}`:                    "field id: expected a value of the type string",
		`{"id": "a", "count": {id}}`:      "field count: expected a value of the type int",
		`{"id": "a", "price": {id}}`:      "in a string",
		`{"id": "{id}", "total": 1}`:      `Order has no field "total"`,
		`{"id": "{id}", "next": {}}`:      "the field id is missing",
		`{"id": "{id}", "state": "LOST"}`: `expected one of ["NEW" "PAID"]`,
	} {
		s := valid()
		s.Schema, s.Message = file, message
		_, _, err := s.Plan()
		assert.ErrorContains(t, err, says)
	}
}

func FuzzEncodedTemplateCanBeDecoded(f *testing.F) {
	f.Add(`{"id": "a", "price": 3, "tags": {"b": []}, "next": {"id": ""}}`)
	schema := avro.MustParse(orderSchema)
	f.Fuzz(func(t *testing.T, text string) {
		if message, err := encodeAvro(schema, text); err == nil {
			assert.NoError(t, avro.Unmarshal(schema, message, new(order)))
		}
	})
}

func TestRegistryReturnsWhatWasRegistered(t *testing.T) {
	g, err := listenAsRegistry(t.Context())
	require.NoError(t, err)
	defer g.server.Close()
	const a = `"schema":"{\"type\": \"int\"}"`
	for _, step := range [][3]string{
		{"POST /subjects/a/versions", "{" + a + "}", `200 {` + a + `,"subject":"a","id":1,"version":1}`},
		{"POST /subjects/a/versions", `{"schema":"x","schemaType":"PROTOBUF"}`, `"id":2,"version":2}`},
		{"POST /subjects/b/versions", `{"schema":"{\"type\":\"int\"}"}`, `"subject":"b","id":1,"version":1}`},
		{"GET /schemas/ids/1", "", `200 {` + a + `}`},
		{"GET /schemas/ids/3", "", `404 {"error_code":40403`},
		{"GET /subjects/a/versions/latest", "", `"schemaType":"PROTOBUF","subject":"a","id":2`},
		{"GET /subjects/a/versions/3", "", "40402"},
		{"POST /subjects/a", "{" + a + "}", `"id":1,"version":1}`},
		{"POST /subjects/b", `{"schema":"x"}`, "40403"},
		{"POST /subjects/c", "{" + a + "}", "40401"},
		{"POST /subjects/a/versions", "{", "422"},
	} {
		method, path, _ := strings.Cut(step[0], " ")
		request, err := http.NewRequest(method, g.url+path, strings.NewReader(step[1]))
		require.NoError(t, err)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		assert.Contains(t, response.Status[:4]+string(body), step[2], step[0])
	}
}
