package servicetest

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// startDatabase runs the server of the program in testdata. It returns its address, and the file that has its rows.
func startDatabase(t *testing.T) (address, rows string) {
	rows = filepath.Join(t.TempDir(), "rows")
	file, err := os.OpenFile(rows, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	require.NoError(t, err)
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() {
		l.Close()
		file.Close()
	})
	serve := func(conn net.Conn) {
		defer conn.Close()
		var pending []string
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			if values, isInsert := strings.CutPrefix(lines.Text(), "INSERT "); isInsert {
				pending = strings.Fields(values)
			} else {
				_, _ = fmt.Fprintln(file, strings.Join(pending, "\n"))
			}
			_, _ = fmt.Fprintln(conn, "OK")
		}
	}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go serve(conn)
		}
	}()
	return l.Addr().String(), rows
}

func withDatabase() Service {
	s := valid()
	s.Database = "127.0.0.1:5432"
	s.Out = "command:psql -p {database_port}"
	s.Command[3] = "-"
	s.Env = []string{"URL=postgres://{database}/shop"}
	return s
}

func TestDatabaseAddsTheClaimsOfWrites(t *testing.T) {
	claims, _, err := privateService{withDatabase()}.Plan()
	require.NoError(t, err)
	assert.Subset(t, claims, []string{"writes-rejected", "responses-lost"})
}

func TestMistakesAboutTheDatabaseAreNamedWithoutItsAddress(t *testing.T) {
	for _, c := range []struct{ database, variable, says string }{
		{"postgres://app:hunter@db:5432/shop", "URL={database}", "write only its HOST:PORT"},
		{"app:hunter@db:5432", "URL={database}", "write only its HOST:PORT"},
		{"hunter", "URL={database}", "write only its HOST:PORT"},
		{"hunter:0", "URL={database}", "write only its HOST:PORT"},
		{"hunter:5432", "HOST={database_host}", "not told the address of the link"},
		{"", "URL={database}", "add -database"},
	} {
		s := withDatabase()
		s.Database = c.database
		s.Env = []string{c.variable}
		_, err := s.parse()
		require.ErrorContains(t, err, c.says)
		assert.NotContains(t, err.Error(), "hunter")
	}
}

func TestCommandsReachTheDatabaseWithoutTheLink(t *testing.T) {
	s, err := withDatabase().parse()
	require.NoError(t, err)
	r := &run{spec: s, instances: []*instance{{values: databaseAt("127.0.0.1:1")}}}
	c := r.shellCommand(s.out.target, nil)
	assert.Contains(t, c.Args, "psql -p 5432")
	assert.Equal(t, []string{"URL=postgres://127.0.0.1:5432/shop"}, c.Env)
}
