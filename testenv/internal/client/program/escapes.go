package program

import (
	"html"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
)

// escape is one way to read the beginning of a text: its first size bytes stand for plain.
type escape struct {
	plain string
	size  int
}

var (
	// A text that is encoded again has %25 for each percent sign, or twice the backslashes.
	percentEscapes = []*regexp.Regexp{regexp.MustCompile(`^%([[:xdigit:]]{2})`), regexp.MustCompile(`^%25([[:xdigit:]]{2})`)}
	surrogatePair  = regexp.MustCompile(`^u([dD][89abAB][[:xdigit:]]{2})(?:\\{1,8}|%)u([[:xdigit:]]{4})`)
	codePoint      = regexp.MustCompile(`^(?:x([[:xdigit:]]{2})|u([[:xdigit:]]{4})|U([[:xdigit:]]{8})|u\{([[:xdigit:]]{1,6})\})`)
	octalByte      = regexp.MustCompile(`^[0-3][0-7]{2}`)
	entity         = regexp.MustCompile(`^&#?\w{1,8};`)

	controls = map[byte]string{'a': "\a", 'b': "\b", 'f': "\f", 'n': "\n", 'r': "\r", 't': "\t", 'v': "\v"}
	// quotes are those of SQL, YAML and CSV, and two forms of shells.
	quotes = []string{`''`, `""`, `'\''`, `'"'"'`}
)

// escapesAt returns every way to decode the start of text as a URL, JSON, string literal or HTML escape. Encoders
// choose which characters they escape, so each character is matched separately.
func escapesAt(text string) (found []escape) {
	switch text[0] {
	case '+':
		return []escape{{" ", 1}}
	case '%':
		for _, pattern := range percentEscapes {
			if m := pattern.FindStringSubmatch(text); m != nil {
				// %E4 is a byte in a URL, and a character for JavaScript's escape.
				found = append(found, escape{string([]byte{byte(fromHex(m[1]))}), len(m[0])}, escape{string(fromHex(m[1])), len(m[0])})
			}
		}
		if strings.HasPrefix(text, "%u") {
			for _, e := range afterBackslash(text[1:]) {
				found = append(found, escape{e.plain, 1 + e.size})
			}
		}
	case '&':
		if m := entity.FindString(text); m != "" {
			return []escape{{html.UnescapeString(m), len(m)}}
		}
	case '\'', '"':
		for _, quote := range quotes {
			if strings.HasPrefix(text, quote) {
				found = append(found, escape{text[:1], len(quote)})
			}
		}
	case '\\':
		const maxBackslashes = 8
		for n := 1; n <= maxBackslashes && n < len(text) && text[n-1] == '\\'; n++ {
			for _, e := range afterBackslash(text[n:]) {
				found = append(found, escape{e.plain, n + e.size})
			}
		}
	}
	return found
}

func afterBackslash(text string) []escape {
	found := []escape{{text[:1], 1}}
	if control, isControl := controls[text[0]]; isControl {
		found = append(found, escape{control, 1})
	}
	if m := surrogatePair.FindStringSubmatch(text); m != nil {
		found = append(found, escape{string(utf16.DecodeRune(fromHex(m[1]), fromHex(m[2]))), len(m[0])})
	}
	if m := codePoint.FindStringSubmatch(text); m != nil {
		code := fromHex(strings.Join(m[1:], ""))
		found = append(found, escape{string(code), len(m[0])})
		if m[1] != "" { // \xe4 is a character in Python, and a byte in Go.
			found = append(found, escape{string([]byte{byte(code)}), len(m[0])})
		}
	}
	if m := octalByte.FindString(text); m != "" {
		code, _ := strconv.ParseUint(m, 8, 8) // The pattern has checked it.
		found = append(found, escape{string([]byte{byte(code)}), len(m)})
	}
	return found
}

func fromHex(digits string) rune {
	code, _ := strconv.ParseInt(digits, 16, 32) // A number out of range is no character either.
	return rune(code)
}

// cutEscape matches the beginning of an escape at the end of an excerpt.
var cutEscape = regexp.MustCompile(`^([%\\&][\\#{\w]{0,10})?$`)

// printedLength returns the length of the prefix of text that spells value, with any characters escaped, or zero if
// there is none. With mayBeCut, text may end after [minSecret] bytes of value.
func printedLength(text, value string, mayBeCut bool) (longest int) {
	type position struct{ inText, inValue int }
	var tried map[position]bool
	for todo := append(make([]position, 0, 4), position{}); len(todo) > 0; {
		at := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		rest, wanted := text[at.inText:], value[at.inValue:]
		if wanted == "" {
			longest = max(longest, at.inText)
			continue
		}
		if mayBeCut && at.inValue >= minSecret && len(rest) < 12 && cutEscape.MatchString(rest) {
			return len(text)
		}
		if rest == "" {
			continue
		}
		if rest[0] == wanted[0] {
			todo = append(todo, position{at.inText + 1, at.inValue + 1})
		}
		for _, e := range escapesAt(rest) {
			next := position{at.inText + e.size, at.inValue + len(e.plain)}
			if strings.HasPrefix(wanted, e.plain) && !tried[next] {
				if tried == nil {
					tried = map[position]bool{}
				}
				tried[next] = true
				todo = append(todo, next)
			}
		}
	}
	return longest
}
