package main

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

func TestNewAndBackportedReleasesAreListed(t *testing.T) {
	db, err := findings.Load()
	require.NoError(t, err)
	franz := findings.Database{db.Client("github.com/twmb/franz-go"), db.Broker("kafka")}
	for _, c := range []struct {
		published string
		err       error
		code      int
		want      string
		next      string
	}{
		{"v0.1.0 v1.20.99 v1.22.4 v1.99.0-rc.1 v1.99.0", nil, results.ExitFailed, "lacks v1.20.99 v1.99.0\n", "[franz-go v1.99.0]"},
		{"v1.22.4", nil, results.ExitOK, "tested up to v1.", "[]"},
		{"", errors.New("offline"), results.ExitEnvironment, "unknown: offline", "[]"},
	} {
		var out strings.Builder
		next, code := lacking(&out, franz, func(string) ([]string, error) { return strings.Fields(c.published), c.err })
		assert.Equal(t, c.code, code)
		assert.Equal(t, c.next, fmt.Sprint(next))
		assert.Contains(t, out.String(), c.want)
	}
}
