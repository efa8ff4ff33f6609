package supervisor

import (
	"slices"
	"strings"
)

// withUTF8Locale returns the environment with a locale in which Java can read every file name. In
// the C locale, which cron jobs and bare images have, Java opens no file below a directory like
// /home/andré.
func withUTF8Locale(env []string) []string {
	for _, name := range []string{"LC_ALL", "LC_CTYPE", "LANG"} { // the first that is set counts
		if locale := last(env, name); locale != "" {
			locale = strings.ToLower(locale)
			if strings.Contains(locale, "utf-8") || strings.Contains(locale, "utf8") {
				return env
			}
			break
		}
	}
	return append(slices.Clone(env), "LC_ALL=C.UTF-8")
}

// last returns the value that a program sees if a variable is set more than once.
func last(env []string, name string) string {
	for _, entry := range slices.Backward(env) {
		if value, is := strings.CutPrefix(entry, name+"="); is {
			return value
		}
	}
	return ""
}
