package broker

import (
	"encoding/json"
	"maps"
	"regexp"
)

// bare matches values that JSON writes without quotes.
var bare = regexp.MustCompile(`^(true|false|-?[0-9]{1,18})$`)

// JSON renders a flat JSON object, sorted, with the overrides on top of the defaults. An empty
// value in overrides removes a default.
func JSON(defaults, overrides map[string]string) string {
	all := maps.Clone(defaults)
	maps.Copy(all, overrides)
	object := map[string]any{}
	for key, value := range all {
		switch given, is := overrides[key]; {
		case is && given == "":
		case bare.MatchString(value):
			object[key] = json.RawMessage(value)
		default:
			object[key] = value
		}
	}
	text, err := json.MarshalIndent(object, "", "  ")
	if err != nil {
		panic(err) // strings, and numbers and booleans that were checked, always marshal
	}
	return string(text) + "\n"
}
