// Package settings reads the BROKERFAULT_ environment variables, and go test's -parallel.
package settings

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Prefix is the beginning of every setting's name.
const Prefix = "BROKERFAULT_"

// Variables that this library sets for its own child processes: a program that finds them runs as
// the supervisor of its parent.
const (
	Supervise        = Prefix + "SUPERVISE"
	SuperviseSession = Prefix + "SUPERVISE_SESSION"
)

var internal = []string{Supervise, SuperviseSession}

// Settings holds the parsed value of every setting.
type Settings struct {
	Runtime   string
	Kafka     string
	Pulsar    string
	RocketMQ  string
	Profile   string
	Scale     float64
	Require   bool
	Keep      bool
	Cache     string
	BaseImage string
	List      bool
	// Memory is in bytes. It is zero if it is not set.
	Memory uint64
	// UpgradeFrom is a comma-separated list of BROKER=VERSION entries.
	UpgradeFrom string
	// Trials is a comma-separated list of selectors. sweep.CheckSettings validates them.
	Trials      string
	SweepBudget time.Duration
	SweepSeed   uint64

	// ExploreBudget is zero if it is not set.
	ExploreBudget time.Duration
	ExploreSeed   uint64
	// ExploreAvoid has schedules, separated by commas. sweep.CheckSettings validates them.
	ExploreAvoid string
}

// BrokerVersion is the name of a broker and a version, or an image, in the notation of its setting.
type BrokerVersion struct{ Broker, Version string }

// Brokers returns the versions of brokers for tests that name none.
func (s Settings) Brokers() []BrokerVersion {
	return []BrokerVersion{{"kafka", s.Kafka}, {"pulsar", s.Pulsar}, {"rocketmq", s.RocketMQ}}
}

// Scaled applies BROKERFAULT_SCALE to a duration.
func (s Settings) Scaled(d time.Duration) time.Duration { return time.Duration(float64(d) * s.Scale) }

// Setting is one setting, as the documentation shows it.
type Setting struct {
	Name    string
	Default string
	Takes   string
	Does    string
	set     func(s *Settings, value string) (valid bool)
}

// defaults holds the values of the settings that are not set in the environment. CONTRIBUTING.md says what to check
// after changing a broker's version.
var defaults = Settings{
	Kafka:    "3.9.2",
	Pulsar:   "3.0.2",
	RocketMQ: "5.5.1",

	Runtime:   "auto",
	Profile:   "fast",
	Scale:     1,
	BaseImage: "eclipse-temurin:17-jre",
}

// Table lists every setting in the order of the documentation.
var Table = []Setting{
	{"BROKERFAULT_BACKEND", defaults.Runtime, "auto, container or process",
		"where brokers run; auto uses containers if an engine responds and other hosts cannot reach them, else processes",
		into(func(s *Settings) *string { return &s.Runtime }, oneOf("auto", "container", "process"))},
	{"BROKERFAULT_PULSAR", defaults.Pulsar, "a version, or an image with its tag",
		"the Pulsar release or image for tests that specify none",
		into(func(s *Settings) *string { return &s.Pulsar }, release)},
	{"BROKERFAULT_KAFKA", defaults.Kafka, "a version, or an image with its tag", "the Kafka release or image for tests that specify none",
		into(func(s *Settings) *string { return &s.Kafka }, release)},
	{"BROKERFAULT_ROCKETMQ", defaults.RocketMQ, "a version, or an image with its tag",
		"the same for RocketMQ. Name server, proxy and broker have this version, but 5.5.1 runs with name server and proxy 5.5.0; " +
			"5.4.0-broker-5.5.1 sets the broker's version separately",
		into(func(s *Settings) *string { return &s.RocketMQ }, release)},
	{UpgradeFrom, "none", "BROKER=VERSION, several separated by commas",
		"where the claim rolling-upgrade starts; it then rolls to the version of that broker's setting",
		into(func(s *Settings) *string { return &s.UpgradeFrom }, upgradeStarts)},
	{"BROKERFAULT_PROFILE", defaults.Profile, "fast or full", "full runs with the timings of the original experiments",
		into(func(s *Settings) *string { return &s.Profile }, oneOf("fast", "full"))},
	{"BROKERFAULT_SCALE", fmt.Sprint(defaults.Scale), "a number from 1 to 100",
		"multiplies the budgets of waits, faults and starts, for slow machines",
		into(func(s *Settings) *float64 { return &s.Scale }, scale)},
	{"BROKERFAULT_MEMORY", "most of the machine's or the engine's memory", "a size such as 1500m or 6g",
		"how much memory all brokers together may take; a test waits until its cluster fits",
		into(func(s *Settings) *uint64 { return &s.Memory }, size)},
	{"BROKERFAULT_REQUIRE", "0", "0 or 1", "1 fails what did not run (for CI)",
		into(func(s *Settings) *bool { return &s.Require }, boolean)},
	{"BROKERFAULT_KEEP", "0", "0 or 1", "1 keeps a failed test's evidence also without -artifacts",
		into(func(s *Settings) *bool { return &s.Keep }, boolean)},
	{"BROKERFAULT_CACHE", "brokerfault in the user's cache directory", "an absolute path", "where jars are kept",
		into(func(s *Settings) *string { return &s.Cache }, absolutePath)},
	{"BROKERFAULT_BASE_IMAGE", defaults.BaseImage, "an image reference",
		"the image with a Java runtime that broker images are built on; the default has Java 21 for Pulsar 5",
		into(func(s *Settings) *string { return &s.BaseImage }, image)},
	{"BROKERFAULT_LIST", "0", "0 or 1", "1 prints each case instead of running it",
		into(func(s *Settings) *bool { return &s.List }, boolean)},
	{"BROKERFAULT_TRIALS", "those that the test names, else all", "names of trials, or patterns with *, separated by commas",
		"the trials that a sweep runs, or the schedules that Explore replays",
		into(func(s *Settings) *string { return &s.Trials }, text)},
	{"BROKERFAULT_SWEEP_BUDGET", "0", "a duration of up to 24h, such as 10m",
		"how long a sweep keeps starting random sequences of faults, after the single faults",
		into(func(s *Settings) *time.Duration { return &s.SweepBudget }, budget)},
	{"BROKERFAULT_SWEEP_SEED", "0", "a non-negative integer", "the seed of those sequences",
		into(func(s *Settings) *uint64 { return &s.SweepSeed }, seed)},
	{"BROKERFAULT_EXPLORE_BUDGET", "10s, unless the test names schedules", "a duration of up to 24h, such as 10m",
		"how long Explore keeps starting episodes",
		into(func(s *Settings) *time.Duration { return &s.ExploreBudget }, budget)},
	{"BROKERFAULT_EXPLORE_SEED", "0", "a non-negative integer", "the seed of those episodes",
		into(func(s *Settings) *uint64 { return &s.ExploreSeed }, seed)},
	{"BROKERFAULT_EXPLORE_AVOID", "none", "schedules, separated by commas",
		"schedules that have crashed the process; " +
			"Explore skips the episodes that have all that those of their kind have in common",
		into(func(s *Settings) *string { return &s.ExploreAvoid }, text)},
}

// FromEnvironment reads the process's environment. If a test calls it, go test reuses that test's result only with the
// same settings.
func FromEnvironment() (Settings, error) {
	for _, s := range Table {
		_ = os.Getenv(s.Name) // go test tracks this call, but not os.Environ.
	}
	return Parse(os.Environ())
}

// userCache is read before a test can set HOME to a temporary directory, which would get the jars of a shared broker.
var userCache, errUserCache = os.UserCacheDir()

// Parse reads settings from KEY=VALUE strings. An empty value means the default. The error names
// every invalid setting; these have their default in the returned settings.
func Parse(environment []string) (Settings, error) {
	s := defaults
	var wrong []error
	for _, entry := range environment {
		name, value, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, Prefix) || slices.Contains(internal, name) {
			continue
		}
		i := slices.IndexFunc(Table, func(t Setting) bool { return t.Name == name })
		if i < 0 {
			names := seq.Map(Table, func(t Setting) string { return t.Name })
			wrong = append(wrong, fmt.Errorf("%s is not a setting; there are %s", name, strings.Join(names, ", ")))
			continue
		}
		if value != "" && !Table[i].set(&s, value) {
			wrong = append(wrong, Invalid(name, value))
		}
	}
	if s.Cache == "" {
		if errUserCache != nil {
			wrong = append(wrong, fmt.Errorf("find the user's cache directory (set BROKERFAULT_CACHE): %w", errUserCache))
		} else {
			s.Cache = filepath.Join(userCache, "brokerfault")
		}
	}
	return s, errors.Join(wrong...)
}

// Invalid returns the error for a value that a setting of the [Table] does not accept.
func Invalid(name, value string) error {
	i := slices.IndexFunc(Table, func(t Setting) bool { return t.Name == name })
	return fmt.Errorf("%s=%q: it takes %s", name, value, Table[i].Takes)
}

// InForce returns the entries of an environment that are non-empty settings, sorted.
func InForce(environment []string) []string {
	var all []string
	for _, entry := range environment {
		name, value, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, Prefix) && !slices.Contains(internal, name) && value != "" {
			all = append(all, entry)
		}
	}
	slices.Sort(all)
	return all
}

// into returns the function that stores a valid value in a field. parse reports whether the value is valid.
func into[T any](field func(*Settings) *T, parse func(value string) (T, bool)) func(*Settings, string) bool {
	return func(s *Settings, value string) bool {
		parsed, valid := parse(value)
		if valid {
			*field(s) = parsed
		}
		return valid
	}
}

func oneOf(values ...string) func(string) (string, bool) {
	return func(value string) (string, bool) { return value, slices.Contains(values, value) }
}

var versionForm = regexp.MustCompile(`^[0-9][0-9A-Za-z.+-]{0,63}$`)

// IsImage reports whether the value of a broker's setting is an image, "acme/kafka:7", and not a
// version. A name alone, such as "latest", is neither.
func IsImage(value string) bool { return strings.ContainsAny(value, "/:@") }

// release accepts a version or an image.
func release(value string) (string, bool) {
	if IsImage(value) {
		return image(value)
	}
	return value, versionForm.MatchString(value)
}

func boolean(value string) (bool, bool) { return value == "1", value == "0" || value == "1" }

// text accepts any value. The feature that uses the setting validates it.
func text(value string) (string, bool) { return value, true }

func scale(value string) (float64, bool) {
	f, err := strconv.ParseFloat(value, 64)
	return f, err == nil && 1 <= f && f <= 100
}

var sizeForm = regexp.MustCompile(`^([1-9][0-9]{0,6})([mg])$`)

// size accepts mebibytes and gibibytes, in the notation of java -Xmx and docker run --memory.
func size(value string) (uint64, bool) {
	match := sizeForm.FindStringSubmatch(strings.ToLower(value))
	if match == nil {
		return 0, false
	}
	n, _ := strconv.ParseUint(match[1], 10, 64)
	if match[2] == "g" {
		return n << 30, true
	}
	return n << 20, true
}

func budget(value string) (time.Duration, bool) {
	d, err := time.ParseDuration(value)
	return d, err == nil && 0 <= d && d <= 24*time.Hour
}

func seed(value string) (uint64, bool) {
	n, err := strconv.ParseUint(value, 10, 64)
	return n, err == nil
}

func absolutePath(value string) (string, bool) { return filepath.Clean(value), filepath.IsAbs(value) }

var imageForm = regexp.MustCompile(`^[a-z0-9][A-Za-z0-9._/:@-]{0,254}$`)

func image(value string) (string, bool) { return value, imageForm.MatchString(value) }

// Parallel returns go test's -parallel, or zero if the command line does not have it.
var Parallel = sync.OnceValue(func() int {
	if !flag.Parsed() {
		flag.Parse()
	}
	asked := 0
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "test.parallel" {
			asked, _ = strconv.Atoi(f.Value.String())
		}
	})
	return asked
})

// Newest has the newest release of each broker that is known to start.
var Newest = map[string]string{"kafka": "4.4.0", "pulsar": "4.2.4", "rocketmq": "5.5.1"}

// UpgradeFrom is the setting with the versions at which rolling upgrades start.
const UpgradeFrom = Prefix + "UPGRADE_FROM"

// UpgradeClaim is the name of the claim (a ready-made test of the suites) that uses [UpgradeFrom].
const UpgradeClaim = "rolling-upgrade"

// UpgradeStart returns the version or image at which a broker's rolling upgrade starts, or "".
func (s Settings) UpgradeStart(broker string) string {
	for entry := range strings.SplitSeq(s.UpgradeFrom, ",") {
		if version, found := strings.CutPrefix(entry, broker+"="); found {
			return version
		}
	}
	return ""
}

func upgradeStarts(value string) (string, bool) {
	for entry := range strings.SplitSeq(value, ",") {
		name, version, _ := strings.Cut(entry, "=")
		known := slices.ContainsFunc(Settings{}.Brokers(), func(b BrokerVersion) bool { return b.Broker == name })
		if _, valid := release(version); !known || !valid {
			return "", false
		}
	}
	return value, true
}
