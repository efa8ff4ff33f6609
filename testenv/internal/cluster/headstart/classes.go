package headstart

import (
	"bytes"
)

// listSuffix ends the name of a list of classes.
const listSuffix = ".classes"

// Record returns the JVM flag that writes a list of the classes a program loads to a file.
func Record(file string) string { return "-XX:DumpLoadedClassList=" + file }

// Use returns the JVM flags that start a program with an archive. A JVM that cannot use the
// archive starts without it.
func Use(archive string) []string {
	// Without cds=off the JVM would report each jar that has changed since in the broker's log.
	return []string{"-XX:SharedArchiveFile=" + archive, "-Xshare:auto", "-Xlog:cds=off"}
}

// Dump returns the arguments with which java creates an archive from a list.
func Dump(list, archive, classPath string) []string {
	return []string{
		// Like the brokers: the layout of objects depends on the heap size.
		"-XX:+UseSerialGC", "-Xmx1g",
		"-Xshare:dump", "-XX:SharedClassListFile=" + list, "-XX:SharedArchiveFile=" + archive,
		"-cp", classPath,
	}
}

// Classes returns the path of the list of classes that a program, named by its main class, loads.
// there is false if no list has been saved.
func (s Store) Classes(main string) (path string, there bool) {
	return s.path(main + listSuffix), s.sealed(main + listSuffix)
}

// KeepClasses saves the list of a program that has none yet.
func (s Store) KeepClasses(main string, list []byte) error {
	if _, there := s.Classes(main); there {
		return nil
	}
	// A JVM that was killed while writing leaves an incomplete last line.
	whole := list[:bytes.LastIndexByte(list, '\n')+1]
	if len(whole) == 0 {
		return nil
	}
	if err := s.write(main+listSuffix, whole); err != nil {
		return err
	}
	return s.seal(main + listSuffix)
}
