package dist

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// throttledFor is how long a cache makes no further retries after all have failed. Every distribution of a run would
// otherwise repeat them, and the tests would reach their time limit before the cause is named.
const throttledFor = 10 * time.Minute

// retryPauses are the pauses before each retry.
var retryPauses = []time.Duration{20 * time.Second, time.Minute}

// tooManyRequests matches the status 429 in Maven's messages, whose wording differs between releases.
var tooManyRequests = regexp.MustCompile(`(?i)\b(status|status code|code is):? 429\b|Too Many Requests`)

var errThrottled = errors.New("the repository limits the requests from this address (HTTP 429): run again later, which keeps " +
	"the files downloaded so far, or name a mirror in ~/.m2/settings.xml; in CI, keep BROKERFAULT_CACHE between jobs")

// runPatiently is like runMaven, but retries while the repository responds with 429. Maven keeps what it has downloaded, so
// a retry requests only the remaining files.
func (c *Cache) runPatiently(ctx context.Context, d Distribution, args []string, dir string) ([]byte, error) {
	marker := filepath.Join(c.jarsDir(), "throttled")
	if info, err := os.Stat(marker); err == nil && time.Since(info.ModTime()) < throttledFor {
		return c.runMaven(ctx, d, args, dir)
	}
	printed, err := c.runMaven(ctx, d, args, dir)
	for _, pause := range retryPauses {
		if !errors.Is(err, errThrottled) {
			break
		}
		c.progress("Maven's repository limits the requests from this address (HTTP 429); retrying in %s", pause)
		if !poll.Sleep(ctx, pause) {
			return printed, err
		}
		printed, err = c.runMaven(ctx, d, args, dir)
	}
	if errors.Is(err, errThrottled) {
		_ = os.WriteFile(marker, []byte(d.String()), 0o644) // Without the marker, the next distribution retries too.
	}
	return printed, err
}
