package pulsar

import (
	"archive/zip"
	_ "embed"
	"strings"
	"sync"
)

//go:generate javac --release 17 -g:none -nowarn BookieStopsLast.java

// agentClass is embedded in compiled form, because a user may have no Java compiler.
//
//go:embed BookieStopsLast.class
var agentClass []byte

// agentFile is relative to the node's directory, which is the working directory of its JVM.
const agentFile = "bookie-stops-last.jar"

// agentJar returns the Java agent that makes a standalone close its broker before its bookie, as a production restart
// does. Otherwise the bookie is gone when the broker stores its cursors, and a graceful stop works like a crash.
var agentJar = sync.OnceValue(func() string {
	var content strings.Builder
	jar := zip.NewWriter(&content)
	// Writing to memory cannot fail.
	manifest, _ := jar.Create("META-INF/MANIFEST.MF")
	_, _ = manifest.Write([]byte("Manifest-Version: 1.0\nPremain-Class: BookieStopsLast\n"))
	class, _ := jar.Create("BookieStopsLast.class")
	_, _ = class.Write(agentClass)
	_ = jar.Close()
	return content.String()
})
