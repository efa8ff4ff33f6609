package evidence

import (
	"os"
	"path"
	"strings"
)

// ServiceCommand is the environment variable in which faultgate service tells its tests the command that repeats
// one claim. [ClaimInCommand] stands for the claim's name.
const ServiceCommand = "FAULTGATE_SERVICE_COMMAND"

// ClaimInCommand is not a valid placeholder, and comes before any text of the user.
const ClaimInCommand = "{CLAIM}"

// ServiceReplay returns the command that repeats a case, PACKAGE/CLAIM/NAME, or "" outside faultgate service.
func ServiceReplay(caseName string) string {
	return strings.Replace(os.Getenv(ServiceCommand), ClaimInCommand, path.Base(path.Dir(caseName)), 1)
}

// ServiceLogAttr is the attribute with the end of a service's log, as a quoted Go string that keeps its lines.
const ServiceLogAttr = "service_log"

// The counts by which a claim of a service says what it has not tested.
const (
	// StillRetrying is 1 if the service had given up no write by the end of a fault that rejected all of them.
	StillRetrying = "still_retrying"
	// OutageNeeded is then an outage in seconds that outlasts the default retries of its library, if those are known.
	OutageNeeded = "outage_needed_s"
	// OnlyVerified is 1 if the output need not have every ID, so that only the verify command has decided.
	OnlyVerified = "only_verified"
	// VerifyIgnoresLoss is 1 if the verify command also passes for messages that were never sent.
	VerifyIgnoresLoss = "verify_ignores_loss"
)
