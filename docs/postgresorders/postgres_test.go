package main

import (
	"context"
	"crypto/rand"
	"database/sql"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	_ "github.com/jackc/pgx/v5/stdlib" // It registers the driver "pgx".
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// postgres is a schema with a table of charges, on a running server.
type postgres struct {
	// Address is the server's host:port.
	Address          string
	password, schema string
}

// URL returns the connection string for a client that reaches the server at an address.
func (p postgres) URL(address string) string {
	return "postgres://billing:" + p.password + "@" + address + "/postgres?sslmode=disable&search_path=" + p.schema
}

// Open connects to the server's own address, so no fault of a link hits the connection.
func (p postgres) Open(t testing.TB) *sql.DB {
	t.Helper()
	db, err := sql.Open("pgx", p.URL(p.Address))
	require.NoError(t, err)
	t.Cleanup(func() { db.Close() })
	return db
}

// charges returns the rows of the table as the results of a topic.
func (p postgres) charges(t testing.TB) numbered.Results {
	t.Helper()
	return numbered.FromSQL(p.Open(t), "SELECT value FROM charges ORDER BY id")
}

// runServer runs the server until its standard input ends, so that the server and its files do not outlive a killed test.
const runServer = `
"$1/postgres" -D data -F -N 200 -p "$2" -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c shared_buffers=8MB &
read -r _
kill -QUIT $!
wait
rm -rf "$3"`

// startPostgres starts a PostgreSQL on loopback, in a temporary directory.
func startPostgres(t *testing.T) postgres {
	t.Helper()
	password := rand.Text()
	bin := findPostgres(t)
	dir, err := os.MkdirTemp("", "postgres-") // Another user cannot enter t.TempDir.
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	passwordFile := filepath.Join(dir, "password")
	require.NoError(t, os.WriteFile(passwordFile, []byte(password), 0o600))
	owner := ownerOf(t, dir, passwordFile)
	command := func(name string, args ...string) *exec.Cmd {
		c := exec.Command(name, args...)
		c.Dir = dir
		c.SysProcAttr = &syscall.SysProcAttr{Credential: owner}
		return c
	}
	output, err := command(filepath.Join(bin, "initdb"), "-D", "data", "-U", "billing", "--pwfile", "password",
		"--auth", "scram-sha-256", "--no-sync", "--no-locale").CombinedOutput()
	require.NoError(t, err, "%s", output)

	address := freeAddress(t)
	_, port, _ := net.SplitHostPort(address)
	server := command("sh", "-c", runServer, "sh", bin, port, dir)
	input, err := server.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, server.Start())
	t.Cleanup(func() {
		input.Close()
		require.NoError(t, server.Wait())
	})
	return postgres{Address: address, password: password}.withNewTable(t)
}

// findPostgres returns the directory of the server's programs. Debian does not put them on the PATH.
func findPostgres(t *testing.T) string {
	t.Helper()
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if len(found) > 0 {
		return filepath.Dir(found[0])
	}
	initdb, err := exec.LookPath("initdb")
	require.NoError(t, err, "install PostgreSQL")
	return filepath.Dir(initdb)
}

// ownerOf returns nil, unless the test runs as root, which PostgreSQL rejects. It then gives the files to another user.
func ownerOf(t *testing.T, files ...string) *syscall.Credential {
	t.Helper()
	if os.Geteuid() != 0 {
		return nil
	}
	nobody, err := user.Lookup("nobody")
	require.NoError(t, err)
	uid, err := strconv.Atoi(nobody.Uid)
	require.NoError(t, err)
	gid, err := strconv.Atoi(nobody.Gid)
	require.NoError(t, err)
	for _, file := range files {
		require.NoError(t, os.Chown(file, uid, gid))
	}
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

func freeAddress(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	return listener.Addr().String()
}

// withNewTable returns another schema of the server, with an empty table.
func (p postgres) withNewTable(t testing.TB) postgres {
	t.Helper()
	p.schema = "case_" + strings.ToLower(rand.Text())
	var conn *pgx.Conn
	require.EventuallyWithT(t, func(t *assert.CollectT) { // The server may still be starting.
		var err error
		conn, err = pgx.Connect(context.Background(), p.URL(p.Address))
		require.NoError(t, err)
	}, time.Minute, 100*time.Millisecond)
	defer conn.Close(t.Context())
	const table = "CREATE TABLE charges (id bigserial PRIMARY KEY, request text UNIQUE, value text NOT NULL)"
	_, err := conn.Exec(t.Context(), "CREATE SCHEMA "+p.schema+" "+table)
	require.NoError(t, err)
	return p
}
