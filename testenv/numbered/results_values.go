package numbered

import (
	"errors"
	"regexp"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// withExponent matches a number of ten digits as Go, Java and JavaScript may print a float.
var withExponent = regexp.MustCompile(`^[1-9](\.\d+)?[eE]\+?0*9$`)

// plainNumber returns the positive integer in a value without what a column's type adds: padding, leading zeros, a fraction of
// zero, an exponent, or the quotes of JSON. It returns "" for any other value.
func plainNumber(value string) string {
	value = strings.Trim(value, "\" \r\n")
	if withExponent.MatchString(value) {
		float, _ := strconv.ParseFloat(value, 64) // The pattern allows only valid floats.
		value = strconv.FormatFloat(float, 'f', -1, 64)
	}
	whole, fraction, _ := strings.Cut(value, ".")
	whole = strings.TrimLeft(whole, "0")
	if !isNumber(whole) || strings.Trim(fraction, "0") != "" {
		return ""
	}
	return whole
}

func isNumber(text string) bool {
	return text != "" && text[0] != '0' && !strings.ContainsFunc(text, func(c rune) bool { return c < '0' || c > '9' })
}

// asText returns an error with only the text of err, so that the error of a store is not taken for one of the broker. It keeps
// the mark of [poll.Stop].
func asText(err error) error {
	if err == nil {
		return nil
	}
	text := errors.New(err.Error())
	if poll.IsStopped(err) {
		return poll.Stop(text)
	}
	return text
}
