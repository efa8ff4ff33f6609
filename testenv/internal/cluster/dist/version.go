package dist

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// maxVersion bounds the length of a version, which becomes part of file names
// and image tags.
const maxVersion = 64

var plainVersion = regexp.MustCompile(`^[0-9][0-9A-Za-z.+-]*$`)

// CheckVersion returns an error unless version is a plain version. Versions come from the
// environment and become part of paths, of XML and of image tags; Maven would also accept a range
// such as "[3,4)" and resolve it to another version each month.
func CheckVersion(broker, version string) error {
	switch {
	case len(version) > maxVersion:
		return fmt.Errorf("invalid version of %s: %q... has %d bytes, at most %d are allowed",
			broker, version[:maxVersion], len(version), maxVersion)
	case !plainVersion.MatchString(version):
		return fmt.Errorf("invalid version of %s: %q is not a plain version: it starts with a digit and has only letters, "+
			"digits, '.', '+' and '-', like 3.0.2", broker, version)
	}
	_, err := parseRelease(version)
	return err
}

// parseRelease returns the numbers that a version begins with: 4, 4, 0 for "4.4.0-rc1".
func parseRelease(version string) ([]int, error) {
	var r []int
	for part := range strings.SplitSeq(version, ".") {
		digits := part[:len(part)-len(strings.TrimLeft(part, "0123456789"))]
		if digits == "" {
			break
		}
		n, err := strconv.Atoi(digits)
		if err != nil {
			return nil, fmt.Errorf("read the version %q: %w", version, err)
		}
		r = append(r, n)
		if digits != part {
			break
		}
	}
	return r, nil
}

// Upstream returns the Apache Kafka release that a Confluent Platform build is based on: "3.9" for
// "7.9.0-ccs". Their patch numbers are unrelated. Any other version is returned unchanged.
func Upstream(version string) string {
	r, _ := parseRelease(version)
	isConfluent := strings.HasSuffix(version, "-ccs") || strings.HasSuffix(version, "-ce")
	if !isConfluent || len(r) < 2 || r[0] < 5 {
		return version
	}
	switch r[0] {
	case 5:
		return fmt.Sprintf("2.%d", r[1])
	case 6:
		return fmt.Sprintf("2.%d", r[1]+6)
	}
	return fmt.Sprintf("%d.%d", r[0]-4, r[1])
}

// Before reports whether a version is older than the given release. Missing parts count as zero.
// It returns false for a version that CheckVersion rejects.
func Before(version string, release ...int) bool {
	r, err := parseRelease(Upstream(version))
	r = append(r, make([]int, len(release))...) // A longer version with the same beginning is not older.
	return err == nil && slices.Compare(r, release) < 0
}
