package rocketmq

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNewerBrokerIsPinnedAndTheRestStays(t *testing.T) {
	distribution, err := Jars("5.5.0", "5.5.1")
	require.NoError(t, err)
	require.Equal(t, "5.5.0-broker-5.5.1", distribution.Version)
	require.Equal(t, []string{"org.bouncycastle"}, distribution.Without)
	managed, taken := map[string]string{}, map[string]string{}
	for _, d := range distribution.Pins {
		require.NotContains(t, managed, d.Artifact)
		managed[d.Artifact] = d.Version
	}
	for _, d := range distribution.Artifacts {
		taken[d.Artifact] = d.Version
	}
	for _, module := range []string{"broker", "store", "remoting", "common", "controller", "tiered-store"} {
		require.Equal(t, "5.5.1", managed["rocketmq-"+module])
		require.Equal(t, "5.5.1", taken["rocketmq-"+module])
	}
	for _, module := range []string{"namesrv", "proxy", "tools"} {
		require.Equal(t, "5.5.0", managed["rocketmq-"+module])
		require.Equal(t, "5.5.0", taken["rocketmq-"+module])
	}

	same, err := Jars("5.5.0", "5.5.0")
	require.NoError(t, err)
	plain, err := Jars("5.5.0", "")
	require.NoError(t, err)
	require.Equal(t, plain, same)
	require.Empty(t, same.Pins)
}

func TestReleasesWithoutRocksDBForARM64GetANewerOne(t *testing.T) {
	for _, version := range []string{"5.2.0", "5.4.0"} {
		distribution, err := Jars(version, "")
		require.NoError(t, err)
		require.Contains(t, distribution.Pins, module("rocksdb", "1.0.6"))
	}
}
