package tally

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

func TestStaleGenerationCountsOnlyIfItsRequestsSpreadOverTime(t *testing.T) {
	for name, tt := range map[string]struct {
		// seconds has the times of the requests after the rejection.
		seconds []time.Duration
		want    time.Duration
	}{
		"steady commits":                     {[]time.Duration{1, 2, 3, 4, 5, 6, 7, 8}, 7 * time.Second},
		"rare commits":                       {[]time.Duration{5, 10, 15}, 10 * time.Second},
		"steady commits after a pause":       {[]time.Duration{30, 34, 38}, 8 * time.Second},
		"a member that soon notices":         {seconds: []time.Duration{0, 1, 2, 3}},
		"a burst after a pause":              {seconds: []time.Duration{30, 30, 30, 30}},
		"requests in flight, and that burst": {seconds: []time.Duration{0, 0, 30, 30, 30}},
	} {
		synctest.Test(t, func(t *testing.T) {
			counted := new(Tally)
			c := counted.connect(link.Condition{})
			c.SetRevoked("member 1", true)
			rejected := time.Now()
			for _, second := range tt.seconds {
				time.Sleep(time.Until(rejected.Add(second * time.Second)))
				c.UseGeneration("member 1", Kind{Name: "OffsetCommit"})
			}
			use := counted.Read().Stale
			assert.Equal(t, tt.want > 0, use.IsPersistent(), name)
			assert.Equal(t, tt.want, use.For, name)
		})
	}
}
