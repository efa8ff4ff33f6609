package evidence

import "encoding/json"

// KeepGoing is the environment variable that, set to 1, makes a case run its remaining checks after
// any failed one. It is not a BROKERFAULT_ setting, because older versions of testenv reject
// settings that they do not know.
const KeepGoing = "FAULTGATE_KEEP_GOING"

// EndAt is the environment variable with the [FailedCheck.Key] of a failure that ends a case despite [KeepGoing]. A
// comparison sets it for the repeats that have to confirm that failure. Older versions of testenv ignore it.
const EndAt = "FAULTGATE_END_AT"

// Overtime is the environment variable with a duration for which a stalled wait is watched after it
// has failed, to distinguish a late recovery from none. The check fails either way.
const Overtime = "FAULTGATE_OVERTIME"

// SameVersions is the environment variable that a comparison sets to 1 if only the user's code has changed. A failure then
// suggests neither an upgrade nor a test of the library.
const SameVersions = "FAULTGATE_SAME_VERSIONS"

// Selection is the environment variable in which faultgate passes the user's selection of cases to the tests. A slow
// claim runs if the value has its name.
const Selection = "FAULTGATE_SELECTION"

// FlagsForPrograms is the environment variable that faultgate sets to 1 if its GOFLAGS are meant for the modules of a
// service's programs too, and not only for that of the tests.
const FlagsForPrograms = "FAULTGATE_FLAGS_FOR_PROGRAMS"

// LockOut is the environment variable in which the command "faultgate controls" passes [LockOuts] to the tests.
const LockOut = "FAULTGATE_LOCK_OUT"

// LockOuts says, by case and by test, after how many faults ([Details.FaultsEnded]) the client permanently loses its
// broker.
type LockOuts map[string]map[string]int

// LockOutsOf parses the value of [LockOut]. It returns nil if the value is empty or invalid.
func LockOutsOf(value string) (all LockOuts) {
	if json.Unmarshal([]byte(value), &all) != nil {
		return nil
	}
	return all
}

// Variable returns KEY=VALUE.
func (all LockOuts) Variable() string {
	value, _ := json.Marshal(all) // Such a map can always be encoded.
	return LockOut + "=" + string(value)
}
