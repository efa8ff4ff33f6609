package servicetest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/twmb/franz-go/pkg/sr/srfake"
)

// registry has the REST API of Confluent's Schema Registry. It is never faulted, and accepts any schema as compatible.
type registry struct {
	*srfake.Registry
	url    string
	server *http.Server
	// descriptors has the other form of the input's Protobuf files, in Base64, by their text.
	descriptors map[string]string
}

func listenAsRegistry(ctx context.Context, descriptors map[string]string) (*registry, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen as the schema registry: %w", err)
	}
	g := &registry{Registry: srfake.NewRegistry(), url: "http://" + l.Addr().String(), descriptors: descriptors}
	g.server = &http.Server{Handler: g, ReadHeaderTimeout: time.Minute}
	go func() { _ = g.server.Serve(l) }()
	return g, nil
}

// ServeHTTP adds what srfake lacks and Confluent's Python client needs: format=serialized, and the GUID of a schema that
// it has registered.
func (g *registry) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	response, fields := g.respond(r)
	if text, _ := fields["schema"].(string); r.URL.Query().Get("format") == "serialized" && g.descriptors[text] != "" {
		fields["schema"] = g.descriptors[text]
	}
	if id, hasID := fields["id"].(float64); hasID && r.Method == http.MethodPost && fields["guid"] == nil {
		_, byID := g.respond(httptest.NewRequestWithContext(r.Context(), http.MethodGet, fmt.Sprintf("/schemas/ids/%.0f", id), nil))
		fields["guid"] = byID["guid"]
	}
	body := response.Body.Bytes()
	if fields != nil {
		body, _ = json.Marshal(fields) // The fields come from JSON.
	}
	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	_, _ = w.Write(body) // It fails only if the client has gone.
}

// respond returns the response of srfake, with its fields if it is a JSON object.
func (g *registry) respond(r *http.Request) (response *httptest.ResponseRecorder, fields map[string]any) {
	response = httptest.NewRecorder()
	g.Handler().ServeHTTP(response, r)
	_ = json.Unmarshal(response.Body.Bytes(), &fields) // Any other response has none.
	return response, fields
}
