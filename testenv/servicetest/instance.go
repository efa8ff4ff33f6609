package servicetest

import "github.com/brokerfault/brokerfault/testenv/internal/client/program"

// instance is a copy of the service, with the values of its placeholders.
type instance struct {
	program.Instance
	values values
	// dir has the pipes, the configuration and the credentials.
	dir string
	// marks relates the log to the messages.
	marks marks
}
