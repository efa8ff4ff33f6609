// Package upgrade describes a change of a broker's version: which paths a broker supports, and which releases lie
// between two versions.
package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/catalogue"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// Upgrade is a change of one broker, which may also be a downgrade.
type Upgrade struct {
	// Broker is "kafka", "pulsar" or "rocketmq". From and To are versions or images.
	Broker, From, To string
	// NotRolled is the reason why no rolling upgrade is tested, or empty.
	NotRolled string
}

// String returns "kafka 3.9.2 to 4.0.0".
func (u Upgrade) String() string { return u.Broker + " " + u.From + " to " + u.To }

// Upgrades has at most one upgrade for each broker.
type Upgrades []Upgrade

// Parse reads the values of --base-broker and --broker. It returns the upgrades, and the brokers whose version is the
// same in base and head. It validates the versions as far as possible without downloading them.
func Parse(base, head []string) (Upgrades, []suite.Broker, error) {
	after, err := parseSide("--broker", head)
	if err != nil {
		return nil, nil, err
	}
	before, err := parseSide("--base-broker", base)
	if err != nil {
		return nil, nil, err
	}
	var all Upgrades
	for _, from := range before {
		i := slices.IndexFunc(after, func(b suite.Broker) bool { return b.Name == from.Name })
		if i < 0 {
			return nil, nil, fmt.Errorf("--base-broker %[1]s=%[2]s needs the version after the change: add --broker %[1]s=VERSION", from.Name, from.Version)
		}
		u := Upgrade{Broker: from.Name, From: from.Version, To: after[i].Version}
		if u.From == u.To {
			continue
		}
		_, errFrom := catalogue.Jars(u.Broker, u.From)
		_, errTo := catalogue.Jars(u.Broker, u.To)
		if err = cmp.Or(errFrom, errTo); err == nil && !settings.IsImage(u.From) && !settings.IsImage(u.To) {
			err = u.CheckPath(u.From, u.To)
		}
		if err != nil {
			return nil, nil, err
		}
		all, after = append(all, u), slices.Delete(after, i, i+1)
	}
	return all, after, nil
}

func parseSide(flag string, values []string) ([]suite.Broker, error) {
	sets, err := suite.WithBrokers([]suite.Set{{}}, flag, values)
	switch {
	case err != nil:
		return nil, err
	case len(sets) > 1:
		return nil, fmt.Errorf("%s: a comparison takes one version of each broker; run one comparison for each version", flag)
	}
	return sets[0].Brokers, nil
}

// Sides returns the brokers before and after the upgrades.
func (all Upgrades) Sides() (base, head []suite.Broker) {
	for _, u := range all {
		base, head = append(base, suite.Broker{Name: u.Broker, Version: u.From}), append(head, suite.Broker{Name: u.Broker, Version: u.To})
	}
	return base, head
}

// Of returns the upgrade of a broker.
func (all Upgrades) Of(broker string) (Upgrade, bool) {
	u := seq.Find(all, func(u Upgrade) bool { return u.Broker == broker })
	return u, u.Broker != ""
}

// Settings returns the environment variables that make rolling upgrades start at the base's versions, in both the base
// and the head run. The base thus rolls to its own version, which separates the effect of the upgrade from that of the
// restarts.
func (all Upgrades) Settings() []string {
	var from []string
	for _, u := range all {
		if u.NotRolled == "" {
			from = append(from, u.Broker+"="+u.From)
		}
	}
	if from == nil {
		return nil
	}
	return []string{settings.UpgradeFrom + "=" + strings.Join(from, ",")}
}

// IsHead reports whether the broker version that a test has reported is the upgrade's target.
func (u Upgrade) IsHead(reported string) bool {
	return reported == u.To || strings.HasSuffix(reported, " ("+u.To+")") || strings.HasSuffix(u.To, "-broker-"+reported)
}

// ErrUnsupported is the error of an upgrade path that the broker rules out.
var ErrUnsupported = errors.New("the broker does not support this upgrade")

// CheckPath returns an error if a cluster cannot be upgraded between from and to, the resolved versions of From and To.
// Otherwise it sets NotRolled if a rolling upgrade cannot be tested.
func (u *Upgrade) CheckPath(from, to string) (err error) {
	switch u.Broker {
	case "kafka":
		u.NotRolled, err = checkKafka(from, to)
	case "pulsar":
		u.NotRolled, err = checkPulsar(from, to)
	}
	if err != nil {
		return fmt.Errorf("%v: %w", u, err)
	}
	return nil
}

func checkKafka(from, to string) (string, error) {
	switch {
	case kafka.HasZooKeeper(from) && !dist.Before(to, 4): // KIP-833
		return "", fmt.Errorf("%w: Kafka 4 needs a KRaft cluster of 3.3 or newer; compare with 3.9 first, and then 3.9 with %s",
			ErrUnsupported, to)
	case results.ByVersion(line(to), line(from)) < 0:
		return "Kafka does not start on the metadata of a newer release", nil
	case kafka.HasZooKeeper(from) != kafka.HasZooKeeper(to):
		return "tests use ZooKeeper before 3.3 and KRaft from then on, and do not migrate", nil
	case kafka.HasOneAddress(from) != kafka.HasOneAddress(to):
		return "tests use other listeners from 0.10.2 on", nil
	}
	return "", nil
}

// checkPulsar follows https://pulsar.apache.org/contribute/release-policy/.
func checkPulsar(from, to string) (string, error) {
	switch steps := major(to) - major(from); {
	case steps > 1:
		return "", fmt.Errorf("%w: Pulsar is upgraded by one major release at a time; compare with %d.0 first",
			ErrUnsupported, major(from)+1)
	case steps < -1:
		return "Pulsar is downgraded by one major release at a time", nil
	}
	return "", nil
}

// line returns a Kafka version without its patch number: "3.9", or "0.10.2".
func line(version string) string {
	parts, n := strings.Split(dist.Upstream(version), "."), 2
	if parts[0] == "0" {
		n = 3
	}
	return strings.Join(parts[:min(n, len(parts))], ".")
}

func major(version string) int {
	first, _, _ := strings.Cut(version, ".")
	n, _ := strconv.Atoi(first) // Zero lets the start of the broker decide.
	return n
}

// latestPatches has the latest release of each line that can be tested. Maven has no command that lists versions.
var latestPatches = map[string]string{
	"kafka": "0.8.2.2 0.9.0.1 0.10.0.1 0.10.1.1 0.10.2.2 0.11.0.3 1.0.2 1.1.1 2.0.1 2.1.1 2.2.2 2.3.1 2.4.1 2.5.1 2.6.3 2.7.2 2.8.2 " +
		"3.0.2 3.1.2 3.2.3 3.3.2 3.4.1 3.5.2 3.6.2 3.7.2 3.8.1 3.9.2 4.0.2 4.1.2 4.2.2 4.3.2 4.4.0",
	"pulsar":   "2.11.4 3.0.17 3.1.3 3.2.4 3.3.9 4.0.13 4.1.3 4.2.4",
	"rocketmq": "5.1.4 5.2.0 5.3.4 5.4.0 5.5.1",
}

// Releases returns a broker's releases between good and bad, inclusive, oldest first. The candidates are given or, if
// that is empty, the releases that this version of brokerfault knows.
func Releases(broker, good, bad string, given []string) ([]string, error) {
	if latestPatches[broker] == "" {
		return nil, fmt.Errorf("--broker %q: want kafka, pulsar or rocketmq", broker)
	}
	for _, version := range append([]string{good, bad}, given...) {
		if distribution, err := catalogue.Jars(broker, version); err != nil {
			return nil, err
		} else if distribution.Image.Ref != "" {
			return nil, fmt.Errorf("%q is an image, and images have no order: bisect takes versions", version)
		}
	}
	if results.ByVersion(good, bad) == 0 {
		return nil, fmt.Errorf("--good %s and --bad %s are the same release: bisect needs two different ones", good, bad)
	}
	outside := func(version string) bool { return results.ByVersion(version, good)*results.ByVersion(version, bad) > 0 }
	if i := slices.IndexFunc(given, outside); i >= 0 {
		return nil, fmt.Errorf("--versions %s is not between --good %s and --bad %s", given[i], good, bad)
	}
	if len(given) == 0 {
		given = slices.DeleteFunc(known(broker), outside)
	}
	all := append([]string{good, bad}, given...)
	slices.SortFunc(all, results.ByVersion)
	return slices.Compact(all), nil
}

func known(broker string) (all []string) {
	for latest := range strings.FieldsSeq(latestPatches[broker]) {
		dot := strings.LastIndex(latest, ".") + 1
		last, _ := strconv.Atoi(latest[dot:])
		for patch := range last + 1 {
			all = append(all, latest[:dot]+strconv.Itoa(patch))
		}
	}
	return all
}
