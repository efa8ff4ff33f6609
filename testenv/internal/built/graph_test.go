package built

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/service"
)

func TestReplacedModuleHasTheSourceOfItsReplacement(t *testing.T) {
	g, err := decode([]byte(`
		{"ImportPath": "a", "Module": {"Path": "a", "Version": "v1.2.0", "Replace": {"Path": "a", "Version": "v1.1.0"}}}
		{"ImportPath": "b", "Module": {"Path": "b", "Version": "v1.2.0", "Replace": {"Path": "fork", "Version": "v1.1.0"}}}
		{"ImportPath": "c", "Module": {"Path": "c", "Version": "v1.2.0", "Replace": {"Path": "../c", "Dir": "/c"}}}`))
	require.NoError(t, err)
	require.Equal(t, map[string]service.Source{"a": {Version: "v1.1.0"}, "b": {Version: "v1.1.0", Fork: "fork"}, "c": {Dir: "/c"}}, g.sources)
}

func TestSourcePathGivesOnlyTheVersionOfTheModuleItself(t *testing.T) {
	for file, want := range map[string]string{
		"/mod/github.com/!i!b!m/sarama@v1.2.0-!r!c1/client.go": "v1.2.0-RC1",
		"/mod/github.com/fork/sarama@v1.2.0/client.go":         "",
		"/mod/github.com/!i!b!m/sarama/mocks@v1.2.0/mock.go":   "",
		"/orders@v1.0.0/vendor/github.com/IBM/sarama/a.go":     "",
		"github.com/IBM/sarama@v1.2.0/client.go":               "",
	} {
		require.Equal(t, want, Client{Path: "github.com/IBM/sarama", file: file}.cachedVersion(), file)
	}
}
