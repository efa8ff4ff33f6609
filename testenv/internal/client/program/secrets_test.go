package program

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"math/rand/v2"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func newSecrets(env []string) *Secrets { return Inputs{Env: env}.Secrets() }

func TestValueIsHiddenInLongerBase64AndInSingleQuotes(t *testing.T) {
	const token = "Zq7madeUp111"
	hidden := newSecrets([]string{"TOKEN=" + token, `ODD=a"b' \c`})
	for _, user := range []string{"a:", "ab:", "app:"} {
		assert.Contains(t, hidden.Hide(base64.StdEncoding.EncodeToString([]byte(user+token+"\n"))), "${TOKEN}", user)
	}
	assert.Equal(t, "'${ODD}' '${ODD}'", hidden.Hide(`'a"b\' \\c' 'a"b'"'"' \c'`))
}

func TestValueIsHiddenAsJavaScriptsEscapePrintsIt(t *testing.T) {
	assert.Equal(t, "${V}", newSecrets([]string{"V=Zq é€😀w"}).Hide("Zq%20%E9%u20AC%uD83D%uDE00w"))
}

// encoders escape text as libraries do.
var encoders = []func(string) string{
	url.QueryEscape, url.PathEscape, html.EscapeString, strconv.Quote, strconv.QuoteToASCII,
	func(text string) string { return url.UserPassword("", text).String() },
	func(text string) string { return url.QueryEscape(url.PathEscape(text)) },
	func(text string) string { return strconv.Quote(strconv.QuoteToASCII(text)) },
	func(text string) string {
		encoded, _ := json.Marshal(text)
		return strings.ReplaceAll(string(encoded), "/", `\/`)
	},
}

// escapeAtRandom simulates any other library by choosing a random escape style for each character.
func escapeAtRandom(random *rand.Rand, text string) string {
	var printed strings.Builder
	for _, c := range text {
		switch style := random.IntN(4); style {
		case 0, 1:
			for _, b := range []byte(string(c)) {
				fmt.Fprintf(&printed, []string{"%%%02X", "%%%02x"}[style], b)
			}
		case 2:
			for _, unit := range utf16.AppendRune(nil, c) {
				fmt.Fprintf(&printed, `\u%04x`, unit)
			}
		default:
			printed.WriteRune(c)
		}
	}
	return printed.String()
}

func TestPasswordIsHiddenWhicheverCharactersAreEscaped(t *testing.T) {
	random, alphabet := rand.New(rand.NewPCG(1, 2)), []rune(`aZ25 @$/\=+%&<'"!*~:;ä€😀`)
	for range 500 {
		password := "Q"
		for range 3 + random.IntN(12) {
			password += string(alphabet[random.IntN(len(alphabet))])
		}
		password += "W"
		printed := []string{escapeAtRandom(random, password)}
		for _, encode := range encoders {
			printed = append(printed, encode(password))
		}
		inURL := url.URL{Scheme: "postgres", User: url.UserPassword("app", password), Host: "db"}
		dsn := "app:" + password + "@tcp(db:3306)/shop"
		for _, value := range []string{password, inURL.String(), dsn, "host=db password=" + strconv.Quote(password)} {
			hidden := newSecrets([]string{"V=" + value})
			for _, text := range printed {
				require.Equal(t, "${V}", strings.Trim(hidden.Hide(text), `\":`), "%s in %s, printed as %s", password, value, text)
			}
		}
	}
}

func FuzzValueIsHiddenInAnyText(f *testing.F) {
	f.Add("before ", "p\xffa(ss", " after")
	f.Fuzz(func(t *testing.T, before, value, after string) {
		hidden := newSecrets([]string{"V=" + value})
		if len(strings.TrimSpace(value)) >= minSecret && !strings.ContainsAny(value, "{}$\x00") {
			assert.NotContains(t, hidden.HideInExcerpt(before+value+after), value)
		}
	})
}
