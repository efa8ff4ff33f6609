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

// ServeHTTP adds format=serialized, which srfake lacks and Confluent's Python client asks for.
func (g *registry) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	recorded := httptest.NewRecorder()
	g.Handler().ServeHTTP(recorded, r)
	body := recorded.Body.Bytes()
	var fields map[string]any
	if r.URL.Query().Get("format") == "serialized" && json.Unmarshal(body, &fields) == nil {
		if text, _ := fields["schema"].(string); g.descriptors[text] != "" {
			fields["schema"] = g.descriptors[text]
			body, _ = json.Marshal(fields) // The fields come from JSON.
		}
	}
	maps.Copy(w.Header(), recorded.Header())
	w.WriteHeader(recorded.Code)
	_, _ = w.Write(body) // It fails only if the client has gone.
}
