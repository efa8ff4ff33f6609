package docgen

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/trackrecord"
)

func TestCaseTableShowsTheLatestSightingOfEachRuntime(t *testing.T) {
	record, err := trackrecord.Read("../../../../testdata/trackrecord_example.json")
	require.NoError(t, err)
	bad := []results.Combination{{Client: "v1.0.0"}, {Broker: "3.0.2", Open: "nowhere", Sometimes: true}, {Client: "v2.0.0", Broker: "3.0.2"}}
	cases := results.Catalogue{
		{Case: "p/a", Claim: "it holds", Package: "example.com/p", KnownBad: bad, KnownGood: []results.Combination{{Client: "v1.1.0"}}},
		{Case: "q/b", Claim: "so does it", Package: "example.com/q", Issue: "https://github.com/x/y/issues/1"},
		{Case: "q/c/bus", ClaimID: "c", Claim: "a client does, too", Package: "example.com/q", KnownGood: []results.Combination{{Client: "v1.1.0"}}},
		{Case: "q/c/other", ClaimID: "c", Claim: "a client does, too", Package: "example.com/q"},
	}
	require.Equal(t, `
## p

| case | claim | known-bad (last seen red) | known-good | report |
| --- | --- | --- | --- | --- |
| `+"`a`"+` | it holds | client v1.0.0 (2026-03-02 container, 2026-03-01 process)<br>broker 3.0.2 (open; flaky; 2026-03-02 container)<br>client v2.0.0 on broker 3.0.2 (not yet) | client v1.1.0 |  |

## q

| case | claim | known-bad (last seen red) | known-good | report |
| --- | --- | --- | --- | --- |
| `+"`b`"+` | so does it |  |  | [x/y#1](https://github.com/x/y/issues/1) |
| `+"`c/bus`"+` | [c](claims.md) |  | client v1.1.0 |  |

`, CasesSection("cases", cases, record).Content)
}
