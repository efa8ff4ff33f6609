package servicetest

import (
	"archive/tar"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime/container"
)

func docker(t *testing.T, input []byte, args ...string) string {
	t.Helper()
	cmd := exec.Command("docker", args...)
	cmd.Stdin = bytes.NewReader(input)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return strings.TrimSpace(string(out))
}

// forwardImage returns an image with nothing but the program in testdata and its libraries. Its user is not root.
func forwardImage(t *testing.T) string {
	t.Helper()
	if err := container.Answers(t.Context()); err != nil {
		require.NotEqual(t, "1", os.Getenv("BROKERFAULT_REQUIRE"), err)
		t.Skip(err)
	}
	program, err := buildForward()
	require.NoError(t, err)
	libraries, _ := exec.Command("ldd", program).Output() // ldd fails for a statically linked program.
	var archive bytes.Buffer
	files := tar.NewWriter(&archive)
	for _, name := range append(strings.Fields(string(libraries)), program) {
		if !filepath.IsAbs(name) {
			continue
		}
		content, err := os.ReadFile(name)
		require.NoError(t, err)
		require.NoError(t, files.WriteHeader(&tar.Header{
			Name: strings.Replace(name, program, "/forward", 1)[1:], Mode: 0o755, Size: int64(len(content)),
		}))
		_, err = files.Write(content)
		require.NoError(t, err)
	}
	require.NoError(t, files.Close())
	id := docker(t, archive.Bytes(), "import", "-c", `ENTRYPOINT ["/forward"]`, "-c", "USER 4711", "-")
	t.Cleanup(func() { docker(t, nil, "rmi", id) })
	return id
}

func TestFaultsAndCleanUpReachAContainer(t *testing.T) {
	tier.Harness(t)
	image := forwardImage(t)
	inImage := func(s *Service) {
		s.Image, s.Command = image, s.Command[1:]
		if !strings.HasPrefix(s.Out, "file:") {
			s.Command = without(s.Command, "-dir={dir}")
		}
	}
	var running sync.WaitGroup
	for _, e := range []expectation{
		{name: "paused", claim: "service-paused", out: "stdout", adjust: inImage},
		{name: "terminated", claim: "sigterm", out: "file:{dir}/out", adjust: inImage},
		{name: "killed", claim: "sigkill", flags: bug("commits-first"), fails: lost, cause: "early commit", adjust: func(s *Service) {
			inImage(s)
			scramOverTLS(s)
		}},
		{name: "exit", claim: "outage", flags: []string{"-region=eu"}, mistake: "exited by itself (exit status 2)", adjust: inImage},
	} {
		running.Go(func() { t.Run(e.name, e.test) })
	}
	running.Wait()
	assert.Empty(t, docker(t, nil, "ps", "-aq", "--filter", "ancestor="+image))
}

func TestImageNamesTheCases(t *testing.T) {
	for image, name := range map[string]string{
		"billing": "billing", "localhost:5000/shop/billing:1.4": "billing", "shop/billing@sha256:" + strings.Repeat("a", 64): "billing",
	} {
		s, err := Service{Broker: "kafka", In: "orders", Out: "billed", Image: image, Env: []string{"BROKERS={brokers}"}}.parse()
		require.NoError(t, err)
		assert.Equal(t, name, s.Name)
	}
}
