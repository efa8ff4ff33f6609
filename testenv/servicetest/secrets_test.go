package servicetest

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLogHasNoValueOfAVariable(t *testing.T) {
	hidden := newSecrets([]string{
		`PASSWORD=a"b c<d`, "URL=postgres://app:p%40ssw0rd@db/{group}", "KEY=line one\nline two", "PIN=42", "IN={in}", "EMPTY=",
	})
	for printed, want := range map[string]string{
		`a"b c<d, a\"b c\u003cd, a%22b+c%3Cd, YSJiIGM8ZA==`: "${PASSWORD}, ${PASSWORD}, ${PASSWORD}, ${PASSWORD}==",
		"postgres://app:p%40ssw0rd@db/billing p@ssw0rd":     "${URL}billing ${URL}",
		"INFO line one\nINFO line two\n":                    "INFO ${KEY}\nINFO ${KEY}\n",
		`PIN=42 {"PIN": "42"} offset 42 of {in}`:            `PIN=*** {"PIN": "***"} offset 42 of {in}`,
		"\x1b[1;31ma\"b\x1b[0m c<d":                         "${PASSWORD}",
		"killed at postgres://app:p%40s":                    "killed at ${URL}",
	} {
		log := &tail{secrets: hidden}
		for _, b := range []byte(printed) {
			_, _ = log.Write([]byte{b})
		}
		assert.Equal(t, want, log.String())
	}
}

func TestValueIsHiddenInLongerBase64AndInSingleQuotes(t *testing.T) {
	const token = "Zq7madeUp111"
	hidden := newSecrets([]string{"TOKEN=" + token, `ODD=a"b' \c`})
	for _, user := range []string{"a:", "ab:", "app:"} {
		assert.Contains(t, hidden.hide(base64.StdEncoding.EncodeToString([]byte(user+token+"\n"))), "${TOKEN}", user)
	}
	assert.Equal(t, "'${ODD}' '${ODD}'", hidden.hide(`'a"b\' \\c' 'a"b'"'"' \c'`))
}

func TestValueIsHiddenAsJavaScriptsEscapePrintsIt(t *testing.T) {
	assert.Equal(t, "${V}", newSecrets([]string{"V=Zq é€😀w"}).hide("Zq%20%E9%u20AC%uD83D%uDE00w"))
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
		for _, value := range []string{password, inURL.String(), "app:" + password + "@tcp(db:3306)/shop", "host=db password=" + strconv.Quote(password)} {
			hidden := newSecrets([]string{"V=" + value})
			for _, text := range printed {
				require.Equal(t, "${V}", strings.Trim(hidden.hide(text), `\":`), "%s in %s, printed as %s", password, value, text)
			}
		}
	}
}

func TestPasswordOfAConnectionStringIsHiddenAlone(t *testing.T) {
	for value, password := range map[string]string{
		"app:s3cr/t@x@tcp({brokers})/shop": "s3cr/t@x", "jdbc:oracle:thin:app/tiger-7@db": "tiger-7", "Server=db;Password=two words;": "two words",
		`password='it\'s one' host=db`: "it's one", "Pwd={A;b;c};": "A;b;c", "-dsn=app:hunter2@/shop": "hunter2",
	} {
		assert.Equal(t, "denied: ${V}.", newSecrets([]string{"V=" + value}).hide("denied: "+password+"."), value)
	}
}

func TestErrorsQuoteNoValueOfAVariable(t *testing.T) {
	for _, variable := range []string{"hunter", "=hunter", "PASSWORD=x{hunter}"} {
		s := valid()
		s.Env = []string{variable}
		_, _, err := privateService{s}.Plan()
		require.Error(t, err)
		assert.NotContains(t, err.Error(), "hunter")
	}
}

func TestArtifactsHaveTheLogBeforeTheTestEndsAndNoValue(t *testing.T) {
	dir, log := t.TempDir(), &tail{secrets: newSecrets([]string{"USER=hunter"})}
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(dir, name))
		return string(text)
	}
	_, _ = log.Write([]byte("as hunter\n"))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go log.mirror(ctx, filepath.Join(dir, "service.log"))
	require.Eventually(t, func() bool { return read("service.log") == "as ${USER}\n" }, time.Minute, 10*time.Millisecond)

	require.NoError(t, os.WriteFile(filepath.Join(dir, "broker-kafka-1.log"), []byte("rejected hunter"), 0o600))
	log.secrets.hideInBrokerLogs(t, dir)
	assert.Equal(t, "rejected ${USER}", read("broker-kafka-1.log"))
}

func FuzzValueIsHiddenInAnyText(f *testing.F) {
	f.Add("before ", "p\xffa(ss", " after")
	f.Fuzz(func(t *testing.T, before, value, after string) {
		hidden := newSecrets([]string{"V=" + value})
		if len(strings.TrimSpace(value)) >= minSecret && !strings.ContainsAny(value, "{}$\x00") {
			assert.NotContains(t, hidden.hideInExcerpt(before+value+after), value)
		}
	})
}
