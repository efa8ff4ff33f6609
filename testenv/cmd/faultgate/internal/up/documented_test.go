package up

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDocumentedVariablesOfAnAttachedBrokerAreRead(t *testing.T) {
	for name, value := range map[string]string{"USER": "alice", "PASSWORD": "secret", "TOKEN": "token", "ADMIN": "http://127.0.0.1:8080"} {
		t.Setenv("FAULTGATE_"+name, value)
	}
	t.Setenv("FAULTGATE_LISTENER_NAME", "external")
	addresses := []string{"127.0.0.1:29092"}
	kafka, err := Spec{Broker: "kafka", Auth: "plain"}.Attach(addresses)
	require.NoError(t, err)
	assert.Equal(t, []string{"alice", "secret"}, []string{kafka.attached.User, kafka.attached.Password})
	pulsar, err := Spec{Broker: "pulsar", Auth: "token"}.Attach(addresses)
	require.NoError(t, err)
	assert.Equal(t, []string{"token", "http://127.0.0.1:8080"}, []string{pulsar.attached.Token, pulsar.attached.Admin})
	assert.Equal(t, "external", pulsar.attached.ListenerName)
	require.NoError(t, Command{Args: []string{"true", "{brokers}", "{admin}", "{dir}", "{registry}"}}.Check(pulsar))

	for _, variable := range []string{"FAULTGATE_CLIENT_CERT", "FAULTGATE_CA"} {
		t.Setenv(variable, "missing.pem")
		_, err := Spec{Broker: "kafka", TLS: true}.Attach(addresses)
		assert.ErrorContains(t, err, variable)
	}
}

func TestDocumentedCallsExist(t *testing.T) {
	api := (&Broker{spec: Spec{Broker: "kafka", Nodes: 1}, token: "secret"}).handler()
	for call, want := range map[string]string{
		"GET /status": `"active":[]`, "GET /faults": `[{"name":"kill"`, "POST /inject": "unknown fault", "POST /heal": "unknown fault",
	} {
		method, path, _ := strings.Cut(call, " ")
		request := httptest.NewRequest(method, "http://127.0.0.1:4000"+path, strings.NewReader(`{"fault":"typo"}`))
		request.Header.Set("Authorization", "Bearer secret")
		response := httptest.NewRecorder()
		api.ServeHTTP(response, request)
		assert.Contains(t, response.Body.String(), want, call)
	}
}
