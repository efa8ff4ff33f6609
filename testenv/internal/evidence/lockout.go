package evidence

import "encoding/json"

// LockOut is the environment variable with which faultgate controls passes [LockOuts] to the tests.
const LockOut = "FAULTGATE_LOCK_OUT"

// LockOuts has, by case and by test, the [Details.FaultsEnded] at which the client loses its broker for good.
type LockOuts map[string]map[string]int

// LockOutsOf returns none for an empty or invalid value.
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
