package servicetest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestVariableThatIsPassedOnIsNoTemplate(t *testing.T) {
	t.Setenv("NAMED", `{in} \{in}`)
	env := values{"in": "orders"}.expandVariables([]string{"NAMED", "IN={in}"})
	assert.Equal(t, []string{`NAMED={in} \{in}`, "IN=orders"}, env)
}
