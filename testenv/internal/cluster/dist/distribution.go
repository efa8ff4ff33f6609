package dist

// Coordinate names one Maven artifact.
type Coordinate struct {
	Group    string `xml:"groupId"`
	Artifact string `xml:"artifactId"`
	Version  string `xml:"version"`
}

// Distribution describes the jars that a broker consists of, as the dependencies of a
// POM. Maven resolves the transitive dependencies.
type Distribution struct {
	// Broker is the broker's lower-case name, "pulsar", a part of directory
	// and image names.
	Broker string
	// Version is the broker's version, "3.0.2". A mixed distribution names both parts,
	// "5.5.0-broker-5.5.1".
	Version string
	// Imports are POMs to import into dependencyManagement.
	Imports []Coordinate
	// Pins are versions fixed in dependencyManagement.
	Pins []Coordinate
	// Artifacts are the direct dependencies.
	Artifacts []Coordinate
	// Without are groups to exclude from the dependencies of all artifacts.
	Without []string
	// Java is the oldest release of Java that runs the jars. Zero means OldestJava.
	Java int
	// Image is the image that has the jars already. The zero value means that Maven gets them.
	Image Image
}

// OldestJava is the oldest release of Java that brokers are started with.
const OldestJava = 17

// JavaNeeded returns the oldest release of Java that the distribution can be started with.
func (b Distribution) JavaNeeded() int { return max(b.Java, OldestJava) }
