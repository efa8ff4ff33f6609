package kafkasecurity

import "testing"

// secondTier has the tests that plain go test leaves out.
var secondTier = []func(*testing.T){
	TestClientsGoOnOnceTheyKnowTheNewAuthority,
	TestClientsGoOnOnceTheyHaveTheNewPassword,
	TestClientsThatReadTheNewPasswordLoseNoSession,
	TestClientsGoOnOnceTheirLoginsAreTakenAgain,
	TestClientsConnectToBrokersWithRenewedCertificates,
	TestConsumerWithoutGroupReportsRefusedPassword,
}
