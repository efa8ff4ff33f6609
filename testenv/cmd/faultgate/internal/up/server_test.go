package up

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAPINeedsTheTokenAndRejectsBrowsers(t *testing.T) {
	api := (&Broker{spec: Spec{Broker: "kafka", Nodes: 1}, token: "secret"}).handler()
	call := func(method, url, body string, headers ...string) (status int, code Code) {
		request, response := httptest.NewRequest(method, url, strings.NewReader(body)), httptest.NewRecorder()
		request.Header.Set("Authorization", "Bearer secret")
		for _, header := range headers {
			name, value, _ := strings.Cut(header, ": ")
			request.Header.Set(name, value)
		}
		api.ServeHTTP(response, request)
		var failed Error
		require.NoError(t, json.Unmarshal(response.Body.Bytes(), &failed))
		return response.Code, failed.Code
	}
	const base = "http://127.0.0.1:4000"

	status, _ := call(http.MethodGet, "http://localhost:4000/status", "", "Sec-Fetch-Mode: cors")
	assert.Equal(t, http.StatusOK, status, "Node's fetch is no browser")
	for _, header := range []string{"Authorization: ", "Authorization: Bearer other", "Origin: null", "Sec-Fetch-Site: none"} {
		status, code := call(http.MethodGet, base+"/status", "", header)
		assert.Equal(t, []any{http.StatusForbidden, Denied}, []any{status, code}, header)
	}
	_, code := call(http.MethodGet, "http://rebound.example:4000/status", "")
	assert.Equal(t, Denied, code)

	for _, body := range []string{"", `{"fault":"kil"}`, `{"fault":"kill"` + strings.Repeat(" ", maxBody) + "}"} {
		status, code := call(http.MethodPost, base+"/inject", body)
		assert.Equal(t, []any{http.StatusBadRequest, Invalid}, []any{status, code})
	}
	_, code = call(http.MethodGet, base+"/inject", `{"fault":"kill"}`)
	assert.Equal(t, Invalid, code)
}
