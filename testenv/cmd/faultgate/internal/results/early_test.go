package results

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCaseIsAnnouncedOnceAndWithoutWaitingForItsEvent(t *testing.T) {
	var results []string
	c := Collector{Finished: func(p Progress) { results = append(results, fmt.Sprint(p.Result, " ", p.Elapsed)) }}
	send := func(fields string) { _, _ = fmt.Fprintf(&c, `{"Package":"orders","Test":"TestOne",%s}`+"\n", fields) }
	send(`"Action":"attr","Key":"case","Value":"orders/one"`)
	send(`"Action":"attr","Key":"verdict","Value":"not recovered"`)
	send(`"Action":"output","Output":"--- FAIL: TestOne (6.50s)\n"`)
	require.Equal(t, []string{"fail 6.5"}, results)
	send(`"Action":"fail","Elapsed":6.5`)
	require.Len(t, results, 1)
}
