package built

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

func TestHelperModuleDoesNotHideTheLibrary(t *testing.T) {
	sarama, helper := pins.Dependency{Module: "github.com/IBM/sarama"}, pins.Dependency{Module: "github.com/dnwe/otelsarama"}
	require.Equal(t, []pins.Dependency{sarama}, withoutHelpers([]pins.Dependency{sarama, helper}))
	require.Equal(t, []pins.Dependency{helper}, withoutHelpers([]pins.Dependency{helper}))
}
