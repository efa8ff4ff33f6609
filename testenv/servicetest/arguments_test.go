package servicetest

import (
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
		{"a ZHVtbXk= DUMMYAAA== 123456", "a ${ARG1} ${ARG2} ${ARG3}"},
		{"env URL=db://app:dummy@{brokers} node a.js", "env URL=${ARG1}{brokers} node a.js"},
		{"a -Dhook=https://chat.invalid/T0/dummy", "a -Dhook=${ARG1}"},
	} {
		s := Service{Command: strings.Fields(tt.command), Dir: dir, In: "orders"}
		if tt.shown == "" {
			assert.Empty(t, s.secretArguments(), tt.command)
		} else {
			assert.Equal(t, tt.shown, secretsOf(s).hide(tt.command))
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
		assert.Equal(t, "denied: ${"+name+"}", parsed.secrets.hide("denied: dummy-pw"))
	}
}
