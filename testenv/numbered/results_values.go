package numbered

import (
	"errors"
	"regexp"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// numberIn returns the number of the message that a result stands for. For any other value, it returns what Spec.Decode makes
// of it. Unlike [values.decode], it does not depend on which messages were sent so far.
func (v *values) numberIn(value string) string {
	plain := plainNumber(value)
	if plain == "" {
		number := v.form.Value([]byte(value))
		if unpadded := strings.TrimRight(value, " "); unpadded != value && !isNumber(number) {
			return v.form.Value([]byte(unpadded))
		}
		return number
	}
	if v.spec.Decode == nil {
		return plain
	}
	for _, encoded := range []string{value, plain} { // The case's format may consist of digits too.
		if number, err := v.callDecode([]byte(encoded)); err == nil && isNumber(number) && string(v.form.Stored(number)) == encoded {
			return number
		}
	}
	return plain
}

// plainNumber returns the positive integer in a value without what a column's type adds: padding, leading zeros, a fraction of
// zero, or the quotes of JSON. It returns "" for any other value.
func plainNumber(value string) string {
	whole, fraction, _ := strings.Cut(strings.Trim(value, "\" \r\n"), ".")
	whole = strings.TrimLeft(whole, "0")
	if !isNumber(whole) || strings.Trim(fraction, "0") != "" {
		return ""
	}
	return whole
}

func isNumber(text string) bool {
	return text != "" && text[0] != '0' && !strings.ContainsFunc(text, func(c rune) bool { return c < '0' || c > '9' })
}

// secrets matches what a driver's error may repeat of its connection string: all that follows an invalid URL, a URL, a user
// with a password, and a password as a setting.
var secrets = regexp.MustCompile(`(?i)parse ["\x60]\w[\w+.:-]*://(?s:.*)` +
	`|\w[\w+.-]*://(?:.*@)?[^\s"'\x60]*` +
	`|[^\s"'\x60:]+:\S*@\S+` +
	`|\b\w*(?:password|passwd|pwd|secret|token)\s*=\s*(?:'(?:\\.|[^'])*'|"[^"]*"|\{[^}]*\}|[^\s;&]+)`)

// withoutSecrets returns an error with the text of err, apart from any connection string or password. It keeps the mark of [poll.Stop].
func withoutSecrets(err error) error {
	if err == nil {
		return nil
	}
	hidden := errors.New(secrets.ReplaceAllLiteralString(err.Error(), "[hidden]"))
	if poll.IsStopped(err) {
		return poll.Stop(hidden)
	}
	return hidden
}
