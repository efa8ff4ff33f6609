package servicetest

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestArgumentIsHiddenUnlessItIsPlainlyNoSecret(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "cmd", "billing"), 0o700))
	for _, tt := range []struct{ command, shown string }{
		{command: "python3 -u store.py {brokers} {in} {dir}/orders.db orders"},
		{command: "python3 -m billing.main --listen=127.0.0.1:{port} --id=tx-{instance} --password {password}"},
		{command: "java -Xmx512m -XX:+UseZGC -Dservers=PLAINTEXT://{brokers} -cp cmd/*:cmd/billing com.example.Billing"},
		{command: "go run ./cmd/billing -groupId {group} -timeout 30s -verbose=true"},
		{command: "npm start -- --no-auth --level=DEBUG --key-file conf/key.json"},
		{command: "a -in=invoices --group audit --dead-letter-topic={in}.failed"},
		{"a -out=db://app:dummy@db.invalid", "a -out=${ARG1}"},
		{"a --api-key=dummy-key", "a --api-key=${ARG1}"},
		{"a --db swordfish marlin", "a --db ${ARG2} ${ARG3}"},
		{"a --password 1234 --token=latest", "a --password ${ARG2} --token=${ARG3}"},
		{"a --secret abc=defg", "a --secret ${ARG2}"},
		{"a -pDummy -pdummy1", "a ${ARG1} ${ARG2}"},
		{"a -pdummy -pdummy-word -port 80 -partition-count 3", "a ${ARG1} ${ARG2} -port 80 -partition-count 3"},
		{"a ZHVtbXk= DUMMYAAA== 123456", "a ${ARG1} ${ARG2} ${ARG3}"},
		{"env URL=db://app:dummy@{brokers} node a.js", "env URL=${ARG1}{brokers} node a.js"},
		{"a -Dhook=https://chat.invalid/T0/dummy", "a -Dhook=${ARG1}"},
	} {
		s := Service{Command: strings.Fields(tt.command), Dir: dir, In: "orders"}
		if tt.shown == "" {
			assert.Empty(t, s.inputs().SecretArguments(), tt.command)
		} else {
			assert.Equal(t, tt.shown, secretsOf(s).Hide(tt.command))
		}
	}
}

func TestPasswordIsHiddenWhereverTheServiceIsGivenIt(t *testing.T) {
	config := filepath.Join(t.TempDir(), "a.properties")
	require.NoError(t, os.WriteFile(config, []byte("servers={brokers}\ndb.password=dummy-pw\n"), 0o600))
	t.Setenv("DATABASE_URL", "db://app:dummy-pw@db.invalid/{word}")
	for name, change := range map[string]func(*Service){
		"DATABASE_URL": func(s *Service) { s.Env = []string{"DATABASE_URL"} },
		"ARG5":         func(s *Service) { s.Command = append(s.Command, "exec a --password dummy-pw {group}") },
		"HEADER1":      func(s *Service) { s.Headers = []string{"Authorization=Bearer dummy-pw"} },
		"VERIFY":       func(s *Service) { s.Verify = "PGPASSWORD=dummy-pw ./verify" },
		"READY":        func(s *Service) { s.Ready = "http://localhost:8080/ready?token=dummy-pw" },
		"OUTPUT": func(s *Service) {
			s.Out = "command:psql db://app:dummy-pw@db.invalid"
			s.Command[3] = "-"
		},
		"CONFIG": func(s *Service) {
			s.Config = config
			s.Command[1] = "{config}"
		},
	} {
		s := valid()
		change(&s)
		parsed, err := s.parse()
		require.NoError(t, err, name)
		assert.Equal(t, "denied: ${"+name+"}", parsed.secrets.Hide("denied: dummy-pw"))
	}
}

func TestURLsAndShellCommandsAreHiddenWhateverTheyContain(t *testing.T) {
	for _, script := range []string{"mysql -pdummy {dir}", "redis-cli -a dummy", "curl -u bob:dummy"} {
		s := privateService{Service{
			In: "http://localhost:{port}/dummy", Ready: "http://localhost:{port}/?sig=dummy",
			Out: "command:" + script, Verify: "! " + script,
		}}
		assert.Len(t, s.Secrets(), 4, script)
		for name, word := range map[string]string{"INPUT": s.In, "READY": s.Ready, "OUTPUT": s.Out, "VERIFY": s.Verify} {
			assert.Equal(t, "${"+name+"}", s.Redact(word))
		}
		assert.Equal(t, "GET http://localhost:80${READY}", s.Redact("GET http://localhost:80/?sig=dummy"))
		assert.NotContains(t, s.Redact("sh: syntax error: "+script), "dummy")
	}
	assert.Empty(t, privateService{Service{In: "persistent://a/b/orders", Out: "file:{dir}/out"}}.Secrets())
}

func TestErrorsOfRequestsHaveNoURL(t *testing.T) {
	for name, handler := range map[string]http.HandlerFunc{
		"404": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNotFound) },
		"EOF": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		url := strings.Replace(server.URL, "://", "://dummy:dummy@", 1) + "/dummy?sig=dummy"
		s := &startup{run: &run{spec: &spec{Ready: url}, instances: []*instance{{}}}}
		for mask, err := range map[string]error{
			"${READY}": s.ready(t.Context()),
			"${INPUT}": post(t.Context(), newHTTPClient(), url, message{}, nil),
		} {
			require.ErrorContains(t, err, name)
			assert.Contains(t, err.Error(), mask)
			assert.NotContains(t, err.Error(), "dummy")
		}
	}
}

func TestInvalidURLOrCommandIsNotQuoted(t *testing.T) {
	for _, change := range []func(*Service){
		func(s *Service) { s.In = "http://a.invalid/dummy" },
		func(s *Service) { s.In = "https://localhost/dummy" },
		func(s *Service) { s.MoreIn = []string{"http://localhost/dummy"} },
		func(s *Service) { s.Ready = "http://a.invalid/dummy" },
		func(s *Service) { s.Out = "cmd:mysql -pdummy" },
	} {
		s := valid()
		change(&s)
		_, err := s.parse()
		require.Error(t, err)
		assert.NotContains(t, err.Error(), "dummy")
	}
}

func TestValueOfAHeaderOrOfTheMessageIsHiddenLikeAnArgument(t *testing.T) {
	for text, shown := range map[string]string{
		"X-Signature=dummy-sig": "X-Signature=${HEADER1}",
		"reply-to={out}":        "",
		"attempt=3":             "",
		"source=orders":         "",
	} {
		s := privateService{Service{In: "orders", Headers: []string{text}}}
		assert.Equal(t, cmp.Or(shown, text), s.Redact(text))
		assert.Equal(t, shown == "", len(s.Secrets()) == 0, text)
	}
	for text, shown := range map[string]string{
		`{"id":"{id}"}`: "",
		`{"id":{id},"customer": {"amounts":[12.5,3]},"paid":true,"note":null}`: "",
		`<order><number>{id}</number></order>`:                                 "",
		`{"id":"{id}","sig":"a \"dummy\" sig"}`:                                `{"id":"{id}","sig":"${MESSAGE}"}`,
		`{"id":"{id}","pin":1234,"more":["dummy"]}`:                            `{"id":"{id}","pin":${MESSAGE},"more":["${MESSAGE}"]}`,
		`id={id}&sig=dummy-sig`:                                                `id={id}&sig=${MESSAGE}`,
		`{id} dummy-sig`:                                                       `{id} ${MESSAGE}`,
	} {
		s := privateService{Service{Message: text}}
		assert.Equal(t, cmp.Or(shown, text), s.Redact(text))
		assert.Equal(t, shown == "", len(s.Secrets()) == 0, text)
	}
}
