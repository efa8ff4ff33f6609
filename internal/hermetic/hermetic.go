// Package hermetic keeps this repository's tests independent of the settings of the person who runs them. Only test
// files import it. A package whose tests read the environment or start programs has this line in hermetic_test.go:
//
//	func init() { hermetic.Isolate() }
//
// Packages of cases and the suites do not have it, because the settings are their input.
package hermetic

import (
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// marker tells a child of a test that its environment is the test's choice.
const marker = "TEST_ENVIRONMENT_IS_ISOLATED"

// personal has the patterns of the variables that no test gets.
var personal = []string{
	"GIT_*", "EMAIL",
	"GOBIN", "GOTRACEBACK",
	"CI", "CI_*", "GITHUB_*", "RUNNER_*", "GITLAB_*", "BUILDKITE*", "BITBUCKET_*", "CHANGE_TARGET", "SYSTEM_PULLREQUEST_*",
	"TERM", "COLUMNS", "NO_COLOR", "FORCE_COLOR",
	"BASH_ENV", "ENV", "CDPATH", "POSIXLY_CORRECT",
}

// forBrokers has the patterns of the variables that only a run with brokers gets.
var forBrokers = []string{
	"BROKERFAULT_*", "FAULTGATE_*", "DOCKER_*", "TESTCONTAINERS_*", "JAVA_*", "_JAVA_OPTIONS", "JDK_JAVA_OPTIONS", "MAVEN_*",
}

// installation has the patterns of the variables without which git may not start, or not download a module.
var installation = []string{"GIT_EXEC_PATH", "GIT_SSL_*"}

// fixed has the variables that are the same for every test.
var fixed = map[string]string{
	marker: "1",

	// What go env -w has stored is passed on as variables, so that a test can clear each of them.
	"GOENV": "off",
	// A build must not depend on whether the source is a clone or an archive.
	"GOFLAGS": "-buildvcs=false",
	"GOWORK":  "off",
	// go test puts its own toolchain first in PATH.
	"GOTOOLCHAIN": "local",
	// Tests serve their modules from a proxy, which GOPRIVATE would bypass.
	"GONOPROXY": "none",

	"GIT_CONFIG_GLOBAL": os.DevNull, "GIT_CONFIG_NOSYSTEM": "1", "GIT_ATTR_NOSYSTEM": "1", "GIT_TERMINAL_PROMPT": "0",
	"GIT_AUTHOR_NAME": "test", "GIT_AUTHOR_EMAIL": "test@example.com",
	"GIT_COMMITTER_NAME": "test", "GIT_COMMITTER_EMAIL": "test@example.com",
}

var gitConfig = [][2]string{
	// Git reads the user's ignore and attributes files even without a configuration.
	{"core.excludesFile", os.DevNull},
	{"core.attributesFile", os.DevNull},
	{"init.defaultBranch", "main"},
	// This allows submodules from local directories.
	{"protocol.file.allow", "always"},
}

// Isolate gives the process the default settings of git, the go command and the shell, a git identity and the usual
// umask, and hides any CI job. It keeps what downloads and builds need, such as proxies and caches. The settings of
// brokerfault, Docker, Java and Maven stay only for benchmarks, and with -tags harness but without -short.
//
// Isolate does nothing in a process that a test has started. It leaves TMPDIR and the time zone as they are, because the
// code under test has to work with any.
func Isolate() {
	isTest := slices.ContainsFunc(os.Args[1:], func(arg string) bool { return strings.HasPrefix(arg, "-test.") })
	if !isTest || os.Getenv(marker) != "" {
		return
	}
	env := isolated(variables(os.Environ()), storedGoEnv(), startsBrokers(os.Args[1:], hasHarnessTag()))
	os.Clearenv()
	for name, value := range env {
		_ = os.Setenv(name, value) // Only the nameless variables of Windows are rejected.
	}
	resetUmask()
}

// storedGoEnv returns the values that go env -w has stored. Package gocmd reads that file too, but only packages below
// testenv may import it.
func storedGoEnv() map[string]string {
	file := os.Getenv("GOENV")
	if file == "off" {
		return nil
	}
	if dir, err := os.UserConfigDir(); file == "" && err == nil {
		file = filepath.Join(dir, "go", "env")
	}
	text, _ := os.ReadFile(file) // Most users have none.
	return variables(strings.Split(string(text), "\n"))
}

// variables parses NAME=VALUE entries.
func variables(entries []string) map[string]string {
	all := map[string]string{}
	for _, entry := range entries {
		if name, value, is := strings.Cut(entry, "="); is && !strings.HasPrefix(name, "#") {
			all[name] = value
		}
	}
	return all
}

// isolated returns the environment of a test, given the user's environment and the values stored by go env -w.
func isolated(user, stored map[string]string, withBrokers bool) map[string]string {
	env := maps.Clone(user)
	for name, value := range stored {
		if env[name] == "" {
			env[name] = value
		}
	}
	maps.DeleteFunc(env, func(name, _ string) bool {
		return matches(personal, name) && !matches(installation, name) || !withBrokers && matches(forBrokers, name)
	})
	if !withBrokers {
		env["LC_ALL"] = "C" // A JVM needs the user's locale to decode paths.
	}
	maps.Copy(env, fixed)
	env["GIT_CONFIG_COUNT"] = strconv.Itoa(len(gitConfig))
	for i, entry := range gitConfig {
		env["GIT_CONFIG_KEY_"+strconv.Itoa(i)] = entry[0]
		env["GIT_CONFIG_VALUE_"+strconv.Itoa(i)] = entry[1]
	}
	// The temporary directories may be inside a repository, such as a home directory whose dotfiles git tracks.
	env["GIT_CEILING_DIRECTORIES"] = user["TMPDIR"] + string(filepath.ListSeparator) + env["GOTMPDIR"]
	return env
}

func matches(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		is, _ := path.Match(pattern, name)
		return is
	})
}

// startsBrokers reports whether a test binary with these arguments may start a broker. It cannot use package flag,
// because the flags of tests are not yet defined during initialization.
func startsBrokers(args []string, harness bool) bool {
	short, benchmarks := false, false
	for _, arg := range args {
		switch name, value, _ := strings.Cut(arg, "="); name {
		case "-test.short":
			short = value != "false"
		case "-test.bench":
			benchmarks = true
		}
	}
	return benchmarks || harness && !short
}

func hasHarnessTag() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool {
		return s.Key == "-tags" && slices.Contains(strings.Split(s.Value, ","), "harness")
	})
}
