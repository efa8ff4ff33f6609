package built

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCasesAreNamedAfterTheirPackageWhateverItsDirectory(t *testing.T) {
	require.Equal(t, "built", TestPackageName())
	for path, want := range map[string]string{
		"example.com/orders/brokertests": "brokertests",
		"example.com/orders/cmd/bus":     "bus", // a package main
		"example.com/orders/v2":          "orders",
		"example.com/orders.go/v2":       "orders.go",
		"orders":                         "orders",
		"":                               "",
		"command-line-arguments":         "",
	} {
		require.Equal(t, want, PackageName(path), path)
	}
}
