package up

import (
	"fmt"
	"net/http/httptest"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The file lists the API that tests in other languages can rely on. Add to it; never remove from it.
func TestReleasedAPIExists(t *testing.T) {
	present := []string{"variable " + apiVariable, "variable " + tokenVariable}
	for code, status := range statusOf {
		present = append(present, fmt.Sprint("error ", code, " ", status))
	}
	for name, body := range map[string]any{
		"request": Request{}, "status": Status{}, "faults": Description{}, "inject": Injection{}, "heal": healing{}, "error": Error{},
	} {
		for field := range reflect.TypeOf(body).Fields() {
			if field.IsExported() {
				present = append(present, fmt.Sprint("field ", name, " ", field.Tag.Get("json"), " ", field.Type.Kind()))
			}
		}
	}
	for broker, auth := range map[string]string{"kafka": "plain", "pulsar": "token", "rocketmq": "keys"} {
		s := Spec{Broker: broker, Nodes: 2, Auth: auth, TLS: broker != "rocketmq"}
		for _, d := range Describe(broker) {
			present = append(present, fmt.Sprintf("fault %s %s one_shot=%t takes_node=%t", broker, d.Usage, d.OneShot, d.TakesNode))
		}
		for _, name := range s.placeholders() {
			present = append(present, "placeholder "+broker+" "+name)
		}
		for _, name := range s.nodes() {
			present = append(present, "node "+broker+" "+name)
		}
	}
	released, err := os.ReadFile("testdata/released.txt")
	require.NoError(t, err)
	assert.Subset(t, present, strings.Split(strings.TrimSpace(string(released)), "\n"))
}

func TestReleasedVariablesOfAnAttachedBrokerAreRead(t *testing.T) {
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

func TestReleasedCallsExist(t *testing.T) {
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
