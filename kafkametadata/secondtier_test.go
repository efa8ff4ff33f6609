package kafkametadata

import "testing"

// secondTier lists the tests that plain go test skips: those that have no known bug and need a dedicated cluster.
var secondTier = []func(*testing.T){
	TestBadNameFailsAloneOnOldBrokerWithoutAutoCreation,
}
