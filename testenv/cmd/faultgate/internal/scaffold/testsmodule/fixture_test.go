package testsmodule

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

const (
	kafkaGo = "github.com/segmentio/kafka-go"
	pulsar  = "github.com/apache/pulsar-client-go"
	codec   = "example.com/codec"

	testsGoMod = "brokertests/go.mod"
)

// serviceGoMod returns the go.mod of a service that has a version of kafka-go.
func serviceGoMod(version string) string {
	return hermetic.GoMod("example.com/orders", "require "+kafkaGo+" "+version+"\nrequire "+codec+" v1.0.0 // indirect")
}

// enterService changes to a new service that has kafka-go v0.4.1 and further files. Its proxy has empty modules that stand
// for kafka-go, for a codec that it imports, and for brokerfault, which requires newer releases of both.
func enterService(t *testing.T, more hermetic.Files) {
	t.Helper()
	proxy := hermetic.NewProxy(t)
	for _, version := range []string{"v0.4.1", "v0.4.2", "v0.4.3"} {
		proxy.Publish(kafkaGo, version, "require "+codec+" v1.0.0", hermetic.Files{"a.go": `package kafka; import _ "` + codec + `"`})
	}
	for _, version := range []string{"v1.0.0", "v1.1.0"} {
		proxy.Publish(codec, version, "", hermetic.Files{"a.go": "package codec"})
	}
	for _, version := range []string{"v0.1.0", "v0.2.0"} {
		proxy.Publish(pins.Harness, version, "require (\n"+kafkaGo+" v0.4.3\n"+codec+" v1.1.0\n)",
			hermetic.Files{"testenv/a.go": "package testenv"})
	}
	t.Chdir(hermetic.RealTempDir(t))
	hermetic.Files{"go.mod": serviceGoMod("v0.4.1"), "orders.go": `package orders; import _ "` + kafkaGo + `"`}.Write(t, ".")
	more.Write(t, ".")
}

// newEditor returns an editor, and the texts of its standard output and its standard error.
func newEditor() (e Editor, stdout, stderr *strings.Builder) {
	stdout, stderr = &strings.Builder{}, &strings.Builder{}
	return Editor{Stdout: stdout, Stderr: stderr}, stdout, stderr
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(text)
}
