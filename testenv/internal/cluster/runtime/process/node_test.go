package process

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
)

// On a busy machine, the node notices the exit of a process late.
func TestEndThatWasAskedForIsNoDeathOfTheNextProcess(t *testing.T) {
	session, err := supervisor.Current()
	require.NoError(t, err)
	home := t.TempDir()
	java := filepath.Join(home, "java")
	require.NoError(t, os.WriteFile(java, []byte("#!/bin/sh\nexec sleep 60\n"), 0o700))
	died := make(chan string, 9)
	n := &node{
		name: "kafka-1", home: home, log: filepath.Join(home, "log"), setUp: true,
		node:    broker.Node{Launch: func(broker.Site) broker.Launch { return broker.Launch{} }},
		runtime: &Runtime{java: Java{Path: java}, session: session},
		died:    func(name string, err error) { died <- name + ": " + err.Error() },
	}
	require.NoError(t, n.Start(t.Context()))
	first := n.process
	require.NoError(t, n.Stop(t.Context()))
	require.NoError(t, n.Start(t.Context()))
	n.await(first)
	require.Empty(t, died)

	require.NoError(t, n.process.Signal(9))
	require.Equal(t, "kafka-1: signal: killed", <-died)
	require.NoError(t, n.Close(t.Context()))
}
