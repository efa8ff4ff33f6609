package explore

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLaggingLogDelaysItsWriterAndLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, lags := range []bool{false, true} {
			log, began := &clientLog{lags: lags}, time.Now()
			for range 200 {
				_, _ = fmt.Fprint(log, "x")
			}
			require.Equal(t, lags, time.Since(began) > 0)
			require.Equal(t, strings.Repeat("x", 200), log.String())
		}
	})
}
