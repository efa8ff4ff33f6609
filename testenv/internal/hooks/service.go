package hooks

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
)

// DefaultOutage is the default of servicetest.Service.Outage. It outlasts the usual retries of producers, and Kafka's
// delivery.timeout.ms of two minutes.
const DefaultOutage = 130 * time.Second

// Service has the methods of a servicetest.Service that only the command needs.
type Service interface {
	// Plan returns the names of the claims that servicetest.Test runs. If they must run one at a time, fixed names the
	// resource that they share, such as "the group". err is the first configuration mistake that can be found without a
	// broker.
	Plan() (claims []string, fixed string, err error)
	// CaseName returns Name, or its default. The service must have a command or an image.
	CaseName() string
	// Redact hides the service's secrets in text, as servicetest.Test does in its reports and logs.
	Redact(text string) string
	// Secrets returns the arguments, headers, URLs and shell commands that must not be shown.
	Secrets() []Secret
}

// Secret is a word in the description of a service that may have a secret.
type Secret = program.Secret

// OfService returns the private methods of a servicetest.Service. Package servicetest sets it.
var OfService func(service any) Service
