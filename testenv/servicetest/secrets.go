package servicetest

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// minSecret is the length from which a text is hidden wherever it stands. A shorter one, such as "1", is part of
// any log, and is hidden only after the name of its variable.
const minSecret = 4

// secret is a form in which the value of a variable, or a part of it, may be printed.
type secret struct{ text, variable string }

// secrets hides the values of the service's variables in text that the service has produced. Nil hides nothing.
type secrets struct {
	// long is sorted by length, the longest first.
	long     []secret
	replacer *strings.Replacer
	short    []*regexp.Regexp
}

// credential finds the passwords in a URL, a connection string or a list of options, which may be printed alone.
var credential = regexp.MustCompile(`(?i)://[^:/@]*:([^@]+)@|(?:pass\w*|pwd|secret\w*|token|key)["']?\s*[=:]\s*["']?([^\s"';&,]+)`)

// newSecrets takes variables as NAME=VALUE. The values of placeholders are the test's own, and no secrets.
func newSecrets(env []string) *secrets {
	s := &secrets{}
	for _, variable := range env {
		name, template, _ := strings.Cut(variable, "=")
		literals := strings.Split(expand(template, func(string) string { return "\x00" }), "\x00")
		if value := literals[0]; len(literals) == 1 && value != "" && len(value) < minSecret {
			s.short = append(s.short, regexp.MustCompile(
				`(\b`+quotePattern(name)+`["']?\s*(?:=>|[=:])\s*["']?)`+quotePattern(value)))
		}
		for _, literal := range literals {
			for _, text := range printedForms(literal) {
				s.long = append(s.long, secret{text, name})
			}
		}
	}
	slices.SortStableFunc(s.long, func(a, b secret) int { return cmp.Compare(len(b.text), len(a.text)) })
	var pairs []string
	for _, one := range s.long {
		pairs = append(pairs, one.text, one.mask())
	}
	s.replacer = strings.NewReplacer(pairs...)
	return s
}

func quotePattern(text string) string { return regexp.QuoteMeta(strings.ToValidUTF8(text, "?")) }

func (s secret) mask() string { return "${" + s.variable + "}" }

// printedForms returns a value, its lines and its passwords, each also as the usual encodings print it.
func printedForms(value string) (forms []string) {
	parts := append(strings.Split(value, "\n"), value)
	for _, match := range credential.FindAllStringSubmatch(value, -1) {
		decoded, _ := url.PathUnescape(match[1])
		parts = append(parts, match[1], match[2], decoded)
	}
	for _, part := range parts {
		if len(strings.TrimSpace(part)) < minSecret {
			continue
		}
		inJSON, _ := json.Marshal(part) // A string always has one.
		for _, quoted := range []string{string(inJSON), strconv.Quote(part), strconv.QuoteToASCII(part)} {
			forms = append(forms, quoted[1:len(quoted)-1])
		}
		escaped := strings.ReplaceAll(part, `\`, `\\`)
		forms = append(forms, part, strings.TrimSpace(part), escaped, url.QueryEscape(part), url.PathEscape(part))
		for _, quote := range []string{`\'`, `''`, `'\''`, `'"'"'`} { // Python, SQL and YAML, and two of shells
			forms = append(forms, strings.ReplaceAll(part, "'", quote), strings.ReplaceAll(escaped, "'", quote))
		}
		forms = append(forms, inBase64(part)...)
	}
	slices.Sort(forms)
	return slices.Compact(forms)
}

// inBase64 returns the encodings of a value alone, and what they have at any place in a longer text, such as the
// "user:password" of HTTP's basic authentication. There, the first and last characters depend on the neighbors.
func inBase64(value string) (forms []string) {
	const bitsPerByte, bitsPerCharacter, minDistinct = 8, 6, 6
	for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		forms = append(forms, encoding.EncodeToString([]byte(value)))
		for before := range 3 {
			text := encoding.EncodeToString(append(make([]byte, before), value...))
			own := text[encoding.EncodedLen(before) : (before+len(value))*bitsPerByte/bitsPerCharacter]
			if len(own) >= minDistinct {
				forms = append(forms, own)
			}
		}
	}
	return forms
}

// hide replaces each value with ${NAME}.
func (s *secrets) hide(text string) string {
	if s == nil {
		return text
	}
	text = s.replacer.Replace(text)
	for _, pattern := range s.short {
		text = pattern.ReplaceAllString(text, "${1}***")
	}
	return text
}

// hideInExcerpt is hide for a text that may end in the middle of a value.
func (s *secrets) hideInExcerpt(text string) string {
	if s == nil {
		return text
	}
	text = s.hide(text)
	for _, one := range s.long {
		for n := min(len(one.text), len(text)); n >= minSecret; n-- {
			if before, isCut := strings.CutSuffix(text, one.text[:n]); isCut {
				return before + one.mask()
			}
		}
	}
	return text
}

// Redact returns a text with ${NAME} in place of the values in Env, as the reports and logs of [Test] have it.
func (s Service) Redact(text string) string { return newSecrets(s.Env).hide(text) }
