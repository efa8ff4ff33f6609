package dist

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Layout describes where the official image of a broker has its jars.
type Layout struct {
	// Official is the name of that image: "apache/kafka".
	Official string
	// Libs is the directory of the jars. A '*' stands for any part of a name.
	Libs string
	// VendorLibs are the directories that vendors use, separated by spaces. They are tried if Libs does not exist.
	VendorLibs string
	// Jar is an example of the jar that is named after the broker's version, for messages.
	Jar string
	// Version finds the version in the name of that jar, in its first group.
	Version *regexp.Regexp
}

// Image is a broker image that was not built here. It has the layout of the official image.
type Image struct {
	// Ref is the reference of the image, as for docker pull. Empty means no such image.
	Ref string
	Layout
}

// In returns the image with a reference, which may be empty.
func (l Layout) In(ref string) Image { return Image{ref, l} }

// ErrImageNeedsContainers is returned where jars are wanted of a distribution that is in an image.
var ErrImageNeedsContainers = errors.New("an image needs containers: set BROKERFAULT_BACKEND=container")

// CheckImage returns an error unless ref can be the reference of an image.
func CheckImage(ref string) error {
	if len(ref) > 512 || !imageReference.MatchString(ref) {
		return fmt.Errorf("%.80q is not an image reference like eclipse-temurin:17-jre", ref)
	}
	return nil
}

// VersionAmong returns the version of the broker that has these jars.
func (l Layout) VersionAmong(jars []string) (string, error) {
	for _, jar := range jars {
		if m := l.Version.FindStringSubmatch(jar); m != nil {
			return m[1], CheckVersion("the broker", m[1])
		}
	}
	return "", fmt.Errorf("none of the %d jars in %s is named like %s, which would give the version", len(jars), l.Libs, l.Jar)
}

// Covers reports whether the version that a user asks for is that of a build: "3.9.2" covers
// "3.9.2" and the vendor's builds "3.9.2-acme1" and "3.9.2.acme-00007". An empty one covers all. "3.9"
// also covers Confluent's "7.9.0-ccs".
func Covers(asked, build string) bool {
	return beginsWith(build, asked) || beginsWith(Upstream(build), asked)
}

func beginsWith(build, asked string) bool {
	rest, is := strings.CutPrefix(build, asked)
	return is && (asked == "" || rest == "" || strings.ContainsAny(rest[:1], ".-+"))
}
