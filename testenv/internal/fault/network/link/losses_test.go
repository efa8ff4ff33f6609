package link

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link/linktest"
)

func TestSeriesOfLossesHitsEachStepOfADialogue(t *testing.T) {
	for name, dialogue := range map[string]string{
		"one request":    "INSERT",
		"a transaction":  "BEGIN SELECT UPDATE INSERT COMMIT",
		"only sizes":     "1 22 333 1 333",
		"equal requests": "0 11 22 33 44 55 666",
	} {
		for _, of := range []Direction{Up, Down} {
			t.Run(name, func(t *testing.T) {
				l := open(t, linktest.Serve(t, linktest.Echo))
				var losses Losses
				l.Inspect(losses.Inspect)
				requests := strings.Fields(dialogue)
				// talk returns the number of the request that has failed on a new connection, or zero.
				talk := func() int {
					conn := dial(t, l.Address())
					defer conn.Close()
					for i, request := range requests {
						_, _ = io.WriteString(conn, request)
						if _, err := io.ReadFull(conn, make([]byte, len(request))); err != nil {
							return i + 1
						}
					}
					return 0
				}
				assert.Zero(t, talk(), "before the series")
				losses.Begin(of, len(requests))
				for i := range requests {
					before := l.Counts().BytesUp
					assert.Equal(t, i+1, talk())
					arrived := requests[:i]
					if of == Down {
						arrived = requests[:i+1]
					}
					assert.EqualValues(t, len(strings.Join(arrived, "")), l.Counts().BytesUp-before)
					losses.Resume()
				}
				assert.Zero(t, talk(), "each step has been lost")
				losses.RepeatSurvived()
				assert.Equal(t, len(requests), losses.End().Lost)
				assert.Zero(t, talk(), "after the series")
			})
		}
	}
}
