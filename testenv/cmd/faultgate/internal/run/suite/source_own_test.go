package suite

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNameOfAPackageSelectsOnlyItInBrokerfaultsOwnModule(t *testing.T) {
	// In another module, a helper such as kit may give its callers' cases any name.
	for module, want := range map[string]int{rootModule: 1, "example.com/service": 2} {
		dir := t.TempDir()
		writeIn(t, dir, "go.mod", "module "+module+"\ngo 1.27\n")
		writeIn(t, dir, "testenv/env.go", "package testenv\n")
		writeIn(t, dir, "kit/kit.go", "package kit\nimport _ \""+module+"/testenv\"\n")
		for _, name := range []string{"kafkaone", "kafkatwo"} {
			writeIn(t, dir, name+"/a_test.go", "package "+name+"\nimport _ \""+module+"/kit\"\n")
		}
		s := Suite{Dir: dir, Packages: []string{"./..."}, NameFilter: "kafkaone/", Stderr: io.Discard}
		src, err := s.read(t.Context(), Search{})
		require.NoError(t, err)
		assert.Len(t, src.packages, want, module)
		assert.Contains(t, src.packages, module+"/kafkaone")
	}
}

func TestNameOfACaseMayComeFromItsPackage(t *testing.T) {
	for call, want := range map[string]bool{
		"testenv.Begin(t)":                       true,
		`testenv.Incident(t, "", kgo.NewClient)`: true,
		"testenv.New(t, c)":                      false,
	} {
		assert.Equal(t, want, derivesName([]byte(call), "example.com/orders", "orders/"), call)
		assert.False(t, derivesName([]byte(call), "example.com/billing", "orders/"), call)
	}
}
