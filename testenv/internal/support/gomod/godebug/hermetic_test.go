package godebug

import "github.com/brokerfault/brokerfault/internal/hermetic"

func init() { hermetic.Isolate() }
