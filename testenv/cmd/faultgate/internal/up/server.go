package up

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/google/renameio/v2"
)

// The directory of a running broker has the API's token and its URL.
const (
	dirPrefix = "up-"
	tokenFile = "api-token"
	urlFile   = "api-url"
)

// maxBody is far more than any request needs.
const maxBody = 16 << 10

// healing is the response of POST /heal.
type healing struct {
	Healed []string `json:"healed"`
}

var statusOf = map[Code]int{
	Invalid: http.StatusBadRequest, Conflict: http.StatusConflict, NoEffect: http.StatusUnprocessableEntity,
	NotHealed: http.StatusInternalServerError, Denied: http.StatusForbidden, Unavailable: http.StatusServiceUnavailable,
}

// serve opens the API, and publishes it for [Find].
func (b *Broker) serve() error {
	listener, err := new(net.ListenConfig).Listen(b.Context(), "tcp4", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("open the API: %w", err)
	}
	b.token = rand.Text()
	b.status.API = "http://" + listener.Addr().String()
	b.status.TokenFile = filepath.Join(b.dir, tokenFile)
	server := &http.Server{Handler: b.handler(), ReadHeaderTimeout: 10 * time.Second}
	go server.Serve(listener) //nolint:errcheck // It ends with Close.
	b.closeAPI = func() { _ = server.Close() }
	if err := os.WriteFile(b.status.TokenFile, []byte(b.token), 0o600); err != nil {
		return err
	}
	return renameio.WriteFile(filepath.Join(b.dir, urlFile), []byte(b.status.API), 0o600)
}

func (b *Broker) handler() http.Handler {
	calls := map[string]func(context.Context, Request) (any, error){
		"GET /status":  func(context.Context, Request) (any, error) { return b.Status(), nil },
		"GET /faults":  func(context.Context, Request) (any, error) { return b.Status().Faults(), nil },
		"POST /inject": func(ctx context.Context, r Request) (any, error) { return b.Inject(ctx, r) },
		"POST /heal": func(ctx context.Context, r Request) (any, error) {
			healed, err := b.Heal(ctx, r)
			return healing{healed}, err
		},
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		call := calls[r.Method+" "+r.URL.Path]
		if err := b.admit(r); err != nil {
			respond(w, nil, err)
		} else if call == nil {
			respond(w, nil, failure(Invalid, "unknown call: the API has GET /status, GET /faults, POST /inject and POST /heal"))
		} else if request, err := readRequest(http.MaxBytesReader(w, r.Body, maxBody)); err != nil {
			respond(w, nil, failure(Invalid, "read the request: %v", err))
		} else {
			result, err := call(r.Context(), request)
			respond(w, result, err)
		}
	})
}

// admit rejects callers without the token, and web pages, even after DNS rebinding. Sec-Fetch-Mode does not identify a
// browser, because Node's fetch sends it too.
func (b *Broker) admit(r *http.Request) error {
	host, _, _ := net.SplitHostPort(r.Host)
	switch {
	case r.Header["Origin"] != nil || r.Header["Sec-Fetch-Site"] != nil:
		return failure(Denied, "the API rejects requests from browsers")
	case host != "127.0.0.1" && host != "localhost":
		return failure(Denied, "the API responds only at 127.0.0.1")
	case subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+b.token)) != 1:
		return failure(Denied, "the API needs the header \"Authorization: Bearer TOKEN\", with the token of faultgate up")
	}
	return nil
}

func readRequest(body io.Reader) (r Request, err error) {
	text, err := io.ReadAll(body)
	if err != nil || len(bytes.TrimSpace(text)) == 0 {
		return r, err
	}
	if !json.Valid(text) {
		return r, errors.New(`it is not one JSON object, such as {"fault": "latency", "args": ["200ms"]}`)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err = decoder.Decode(&r)
	return r, err
}

func respond(w http.ResponseWriter, result any, err error) {
	w.Header().Set("Content-Type", "application/json")
	if err != nil {
		failed, isOfRequest := errors.AsType[*Error](err)
		if !isOfRequest {
			failed = &Error{Unavailable, err.Error()}
		}
		w.WriteHeader(statusOf[failed.Code])
		result = failed
	}
	_ = json.NewEncoder(w).Encode(result) // The caller may have gone.
}
