// Package cases stands for a package of cases, one of which is second tier.
package cases

import (
	"os"
	"testing"

	"github.com/brokerfault/brokerfault/internal/tier"
)

func TestMain(m *testing.M) { os.Exit(tier.Cases(m, TestListed)) }

func TestListed(*testing.T)        {}
func TestListedAndMore(*testing.T) {}
func TestNew(*testing.T)           {}
