package dist

import (
	"os"
	"path/filepath"
)

const (
	pomFile = "pom.xml"
	// jvmFile is where Maven (3.3.1 and newer) reads the flags of its JVM, before MAVEN_OPTS.
	jvmFile = ".mvn/jvm.config"
	// jvmFlags turns off the C2 compiler, because Maven runs for only seconds. This halves the CPU time.
	jvmFlags = "-XX:TieredStopAtLevel=1\n"
)

// ProjectFiles are the files that Maven reads in its working directory.
var ProjectFiles = []string{pomFile, jvmFile}

func writeProject(dir string, b Distribution) error {
	if err := os.WriteFile(filepath.Join(dir, pomFile), b.POM(), 0o644); err != nil {
		return err
	}
	flags := filepath.Join(dir, jvmFile)
	if err := os.Mkdir(filepath.Dir(flags), 0o755); err != nil {
		return err
	}
	return os.WriteFile(flags, []byte(jvmFlags), 0o644)
}
