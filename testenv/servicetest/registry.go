package servicetest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"
)

// registry has the part of the REST API of Confluent's Schema Registry that serializers use. It is never faulted,
// and accepts any schema as compatible.
type registry struct {
	url    string
	server *http.Server

	mu sync.Mutex
	// schemas is indexed by ID minus one, and subjects has the ID of each version.
	schemas  []registered
	subjects map[string][]int
}

// registered is a schema as requests and responses have it.
type registered struct {
	Schema     string          `json:"schema"`
	SchemaType string          `json:"schemaType,omitempty"`
	References json.RawMessage `json:"references,omitempty"`
	Subject    string          `json:"subject,omitempty"`
	ID         int             `json:"id,omitempty"`
	Version    int             `json:"version,omitempty"`
	// serialized is the other form of a Protobuf schema, its descriptor in Base64. It may be empty.
	serialized string
}

// The API's error codes.
const noSubject, noVersion, noSchema, invalidSchema = 40401, 40402, 40403, 42201

func listenAsRegistry(ctx context.Context) (*registry, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen as the schema registry: %w", err)
	}
	g, routes := &registry{url: "http://" + l.Addr().String(), subjects: map[string][]int{}}, http.NewServeMux()
	for pattern, handle := range map[string]func(*http.Request, registered) (response any, code int){
		"GET /schemas/ids/{id}":                      g.byID,
		"GET /schemas/ids/{id}/versions":             g.versionsOf,
		"GET /subjects/{subject}/versions/{version}": g.byVersion,
		"POST /subjects/{subject}":                   g.lookUp,
		"POST /subjects/{subject}/versions": func(r *http.Request, s registered) (any, int) {
			return g.add(r.PathValue("subject"), s), 0
		},
		"GET /subjects": func(*http.Request, registered) (any, int) {
			return append([]string{}, slices.Sorted(maps.Keys(g.subjects))...), 0
		},
		"GET /config/": func(*http.Request, registered) (any, int) { return map[string]string{"compatibilityLevel": "NONE"}, 0 },
		"/":            func(*http.Request, registered) (any, int) { return nil, http.StatusNotFound * 100 },
	} {
		routes.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { g.serve(w, r, handle) })
	}
	g.server = &http.Server{Handler: routes, ReadHeaderTimeout: time.Minute}
	go func() { _ = g.server.Serve(l) }()
	return g, nil
}

func (g *registry) serve(w http.ResponseWriter, r *http.Request, handle func(*http.Request, registered) (any, int)) {
	var body registered
	response, code := any(nil), invalidSchema
	if r.Method != http.MethodPost || json.NewDecoder(http.MaxBytesReader(w, r.Body, 2*maxFileBytes)).Decode(&body) == nil {
		g.mu.Lock()
		response, code = handle(r, body)
		g.mu.Unlock()
	}
	if s, is := response.(registered); is && s.serialized != "" && r.URL.Query().Get("format") == "serialized" {
		s.Schema = s.serialized
		response = s
	}
	w.Header().Set("Content-Type", "application/vnd.schemaregistry.v1+json")
	if code != 0 {
		w.WriteHeader(code / 100)
		response = map[string]any{"error_code": code, "message": http.StatusText(code/100) + ": " + r.Method + " " + r.URL.Path}
	}
	_ = json.NewEncoder(w).Encode(response) // The client has gone.
}

// find returns the ID of a schema, or zero. Two schemas in JSON are equal in any layout.
func (g *registry) find(s registered) int {
	normal := func(text string) string {
		var value any
		_ = json.Unmarshal([]byte(text), &value) // Any other text stays as it is.
		if ordered, err := json.Marshal(value); err == nil && value != nil {
			return string(ordered)
		}
		return text
	}
	return 1 + slices.IndexFunc(g.schemas, func(known registered) bool { return normal(known.Schema) == normal(s.Schema) })
}

// add registers a schema. The caller holds mu.
func (g *registry) add(subject string, s registered) registered {
	if g.find(s) == 0 {
		g.schemas = append(g.schemas, registered{Schema: s.Schema, SchemaType: s.SchemaType, References: s.References, serialized: s.serialized})
	}
	id := g.find(s)
	if !slices.Contains(g.subjects[subject], id) {
		g.subjects[subject] = append(g.subjects[subject], id)
	}
	return g.version(subject, slices.Index(g.subjects[subject], id)+1)
}

func (g *registry) version(subject string, n int) registered {
	id := g.subjects[subject][n-1]
	s := g.schemas[id-1]
	s.Subject, s.ID, s.Version = subject, id, n
	return s
}

func (g *registry) byID(r *http.Request, _ registered) (any, int) {
	if id, _ := strconv.Atoi(r.PathValue("id")); 1 <= id && id <= len(g.schemas) {
		return g.schemas[id-1], 0
	}
	return nil, noSchema
}

func (g *registry) versionsOf(r *http.Request, _ registered) (any, int) {
	id, _ := strconv.Atoi(r.PathValue("id"))
	versions := []map[string]any{}
	for _, subject := range slices.Sorted(maps.Keys(g.subjects)) {
		if at := slices.Index(g.subjects[subject], id); at >= 0 {
			versions = append(versions, map[string]any{"subject": subject, "version": at + 1})
		}
	}
	return versions, 0
}

func (g *registry) byVersion(r *http.Request, _ registered) (any, int) {
	subject, version := r.PathValue("subject"), r.PathValue("version")
	latest := len(g.subjects[subject])
	n, _ := strconv.Atoi(version)
	switch {
	case latest == 0:
		return nil, noSubject
	case version == "latest" || n == -1:
		return g.version(subject, latest), 0
	case n < 1 || n > latest:
		return nil, noVersion
	}
	return g.version(subject, n), 0
}

func (g *registry) lookUp(r *http.Request, s registered) (any, int) {
	subject := r.PathValue("subject")
	switch at := slices.Index(g.subjects[subject], g.find(s)); {
	case g.subjects[subject] == nil:
		return nil, noSubject
	case at < 0:
		return nil, noSchema
	default:
		return g.version(subject, at+1), 0
	}
}
