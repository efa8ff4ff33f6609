package numbered_test

import (
	"os"
	"testing"

	"github.com/brokerfault/brokerfault/testenv"
)

func TestMain(m *testing.M) {
	testenv.SetParallel(6) // Most cases share a broker, and mostly wait.
	os.Exit(m.Run())
}
