package settings

import (
	"slices"
	"strings"
)

// UpgradeFrom is the setting with the versions at which rolling upgrades start.
const UpgradeFrom = Prefix + "UPGRADE_FROM"

// UpgradeClaim is the name of the suites' claim that follows it.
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
