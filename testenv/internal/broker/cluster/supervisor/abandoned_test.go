package supervisor

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
)

func TestAbandonedSessionIsRemoved(t *testing.T) {
	root := filepath.Join(t.TempDir(), "a [pattern*")
	abandoned, lock, err := newDir(root)
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(filepath.Join(abandoned, "pulsar-1", "data"), 0o755))
	require.NoError(t, lock.Close())

	next, lock, err := newDir(root)
	require.NoError(t, err)
	defer lock.Close()
	require.NoDirExists(t, abandoned)
	require.DirExists(t, next)
}

func TestLockedSessionIsNeverRemoved(t *testing.T) {
	root := newRoot(t)
	held, lock, err := newDir(root)
	require.NoError(t, err)
	defer lock.Close()
	_, other, err := newDir(root)
	require.NoError(t, err)
	defer other.Close()
	require.DirExists(t, held)
}

func TestSweepLeavesAloneWhatIsNoSession(t *testing.T) {
	root := newRoot(t)
	mine := filepath.Join(root, "notes")
	require.NoError(t, os.Mkdir(mine, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(root, "session-file"), nil, 0o600))
	_, lock, err := newDir(root)
	require.NoError(t, err)
	defer lock.Close()
	require.DirExists(t, mine)
	require.FileExists(t, filepath.Join(root, "session-file"))
}

// A session's containers can be found only through its engine file. If the engine does not respond, the file is kept
// for a run that can reach the engine.
func TestAbandonedSessionKeepsItsManifestUntilItsEngineAnswers(t *testing.T) {
	root := newRoot(t)
	abandoned, lock, err := newDir(root)
	require.NoError(t, err)
	socket := hermetic.Socket(t)
	require.NoError(t, EngineAt("unix://"+socket).save(filepath.Join(abandoned, engineFile)))
	require.NoError(t, os.MkdirAll(filepath.Join(abandoned, "pulsar-1", "data"), 0o755))
	require.NoError(t, lock.Close())
	for range 2 {
		_, lock, err = newDir(root)
		require.NoError(t, err)
		require.NoError(t, lock.Close())
		require.FileExists(t, filepath.Join(abandoned, engineFile))
		require.NoDirExists(t, filepath.Join(abandoned, "pulsar-1"), "but for that it is removed")
	}

	l, err := net.Listen("unix", socket)
	require.NoError(t, err)
	fakeEngine(t, l)
	_, lock, err = newDir(root)
	require.NoError(t, err)
	defer lock.Close()
	require.NoDirExists(t, abandoned)
}

func TestAbandonedSessionIsRemovedWithItsOwnTLSSettings(t *testing.T) {
	issuer := httptest.NewTLSServer(nil)
	issuer.Close()
	pair := issuer.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	certificate := &pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]}
	for name, block := range map[string]*pem.Block{"ca": certificate, "cert": certificate, "key": {Type: "PRIVATE KEY", Bytes: key}} {
		require.NoError(t, os.WriteFile(name+".pem", pem.EncodeToMemory(block), 0o600))
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert})
	require.NoError(t, err)
	fakeEngine(t, l)

	root := newRoot(t)
	abandoned, lock, err := newDir(root)
	require.NoError(t, err)
	t.Setenv("DOCKER_CERT_PATH", ".")
	t.Setenv("DOCKER_TLS_VERIFY", "1")
	discard, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	require.NoError(t, err)
	defer discard.Close()
	s := &Session{Dir: abandoned, supervisor: &connection{requests: discard}}
	require.NoError(t, s.OwnsContainers(EngineAt("tcp://"+l.Addr().String())))
	require.NoError(t, lock.Close())

	t.Setenv("DOCKER_CERT_PATH", "")
	t.Chdir(root)
	removeAbandoned(root)
	require.NoDirExists(t, abandoned)
}

// fakeEngine has a container, an image and a volume, each of which is gone once its removal was requested.
func fakeEngine(t *testing.T, l net.Listener) {
	t.Helper()
	left := map[string]string{"containers": `{"Id":"c1"}`, "images": `{"Id":"i1"}`, "volumes": `{"Name":"v1"}`}
	s := &http.Server{ReadHeaderTimeout: time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case strings.HasSuffix(r.URL.Path, "/containers/json"):
			_, _ = io.WriteString(w, "["+left["containers"]+"]")
		case strings.HasSuffix(r.URL.Path, "/images/json"):
			_, _ = io.WriteString(w, "["+left["images"]+"]")
		case strings.HasSuffix(r.URL.Path, "/networks"):
			_, _ = io.WriteString(w, "[]")
		case strings.HasSuffix(r.URL.Path, "/volumes"):
			_, _ = io.WriteString(w, `{"Volumes":[`+left["volumes"]+"]}")
		case r.Method == http.MethodDelete:
			delete(left, path.Base(path.Dir(r.URL.Path)))
			_, _ = io.WriteString(w, "[]")
		default: // a ping
			w.Header().Set("Api-Version", "1.44")
		}
	})}
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() {
		require.NoError(t, s.Close())
		require.Empty(t, left, "all was removed")
	})
}
