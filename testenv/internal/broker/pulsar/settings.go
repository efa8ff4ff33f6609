package pulsar

import (
	"cmp"
	"maps"
	"net"
	"path"
	"regexp"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// ioThreads is how many threads of the broker handle connections.
const ioThreads = 2

func (t Topology) launch(at broker.Site, security *Security, config map[string]string) broker.Launch {
	data := path.Join(at.Home, dataDir)
	settings := brokerDefaults(at)
	maps.Copy(settings, bookieDefaults())
	maps.Copy(settings, t.behindProxy(at))
	// The bookie listens on the loopback interface only, and on the configured port: without
	// these settings it takes any free port, and needs the same port at its next start.
	settings["listeningInterface"] = loopback(at.Bind)
	settings["allowEphemeralPorts"] = "true"
	// standalone.conf sets this quota with backlogQuotaDefaultLimitGB, which would override a user's setting in bytes.
	settings["backlogQuotaDefaultLimitBytes"] = "10737418240"
	secrets, files := security.settings(at)
	maps.Copy(settings, secrets)
	cluster := ClusterName(config)
	bookieSettings := map[string]string{"metadataServiceUri": "metadata-store:rocksdb://" + path.Join(data, "metadata")}
	maps.Copy(files, map[string]string{
		"standalone.conf": broker.Properties(settings, config),
		"bookkeeper.conf": broker.Properties(bookieSettings, nil),
		"log4j2.xml":      broker.Log4j2,
		agentFile:         agentJar(),
	})
	return broker.Launch{
		Main: broker.Program{
			Class: "org.apache.pulsar.PulsarStandaloneStarter",
			Args: []string{
				"--config", path.Join(at.Home, "standalone.conf"),
				"--no-functions-worker", "--no-stream-storage",
				"--bookkeeper-dir", path.Join(data, "bookkeeper"),
				"--bookkeeper-port", strconv.Itoa(at.Port(bookiePort)),
				"--metadata-dir", path.Join(data, "metadata"),
			},
		},
		Setup:         []broker.Program{initCluster(at, cluster)},
		Makes:         dataDir,
		MadeFrom:      cluster,
		BeforeRestart: []broker.Program{forgetBookies(at)},
		JVM:           append(slices.Clip(jvmFlags), "-javaagent:"+agentFile),
		Files:         files,
	}
}

// initCluster creates the metadata of the cluster, its tenants and their first namespaces, as for a multi-broker cluster.
// Without it, standalone creates them itself, over HTTP, which takes a tenth of its start.
func initCluster(at broker.Site, name string) broker.Program {
	metadata := "rocksdb://" + path.Join(at.Home, dataDir, "metadata")
	return broker.Program{
		Class: "org.apache.pulsar.PulsarClusterMetadataSetup",
		Args: []string{
			"--cluster", name, "--metadata-store", metadata, "--configuration-metadata-store", metadata,
			// Other clusters would use these addresses for replication.
			"--web-service-url", "http://127.0.0.1:8080", "--broker-service-url", "pulsar://127.0.0.1:6650",
			"--initial-num-transaction-coordinators", "1",
		},
	}
}

// forgetBookies removes a killed bookie's registration, as a side effect of listing the bookies. With ZooKeeper, session
// expiry removes it. A bookie that finds its own old registration was seen to delete and recreate the new one hundreds of
// times a second (3.0.2; ResourceLockImpl compares BookieServiceInfo, which has no equals, in 4.2.4 as well). The broker
// then started late, or reported "not enough non-faulty bookies" for a new topic.
//
// The shell can crash on exit, when the removal notification reads the closed store. A second attempt has nothing to
// remove.
func forgetBookies(at broker.Site) broker.Program {
	return broker.Program{
		Class: "org.apache.bookkeeper.bookie.BookieShell",
		Args:  []string{"-conf", path.Join(at.Home, "bookkeeper.conf"), "listbookies", "-rw"},
	}
}

// loopback returns the name of the loopback interface for a broker that listens on bind. A broker that listens on all
// addresses runs in a container, which is always Linux.
func loopback(bind string) string {
	if !net.ParseIP(bind).IsLoopback() {
		return "lo"
	}
	all, _ := net.Interfaces() // on error, Linux's name is used
	return nameOfLoopback(all)
}

func nameOfLoopback(all []net.Interface) string {
	found := seq.Find(all, func(i net.Interface) bool { return i.Flags&net.FlagLoopback != 0 })
	return cmp.Or(found.Name, "lo")
}

// brokerDefaults returns settings for tests: one copy of everything, small caches, and short intervals,
// so that changes take effect quickly.
func brokerDefaults(at broker.Site) map[string]string {
	return map[string]string{
		"clusterName":                       ClusterName(nil),
		"bindAddress":                       at.Bind,
		"advertisedAddress":                 "127.0.0.1",
		"brokerServicePort":                 strconv.Itoa(at.Port(BinaryPort)),
		"webServicePort":                    strconv.Itoa(at.Port(HTTPPort)),
		"zookeeperServers":                  "",
		"configurationMetadataStoreUrl":     "",
		"managedLedgerDefaultEnsembleSize":  "1",
		"managedLedgerDefaultWriteQuorum":   "1",
		"managedLedgerDefaultAckQuorum":     "1",
		"managedLedgerCacheSizeMB":          "32",
		"numIOThreads":                      strconv.Itoa(ioThreads),
		"numHttpServerThreads":              "8",
		"numOrderedExecutorThreads":         "2",
		"loadBalancerEnabled":               "false",
		"systemTopicEnabled":                "false",
		"topicLevelPoliciesEnabled":         "false",
		"webSocketServiceEnabled":           "false",
		"brokerDeleteInactiveTopicsEnabled": "false",
		"brokerShutdownTimeoutMs":           "2000",
	}
}

func bookieDefaults() map[string]string {
	return map[string]string{
		"allowLoopback":                     "true",
		"dbStorage_writeCacheMaxSizeMb":     "16",
		"dbStorage_readAheadCacheMaxSizeMb": "8",
		"dbStorage_rocksDB_blockCacheSize":  "8388608",
		"journalMaxSizeMB":                  "64",
		"journalPreAllocSizeMB":             "4",
		"journalSyncData":                   "false",
		"diskUsageThreshold":                "0.99",
		"diskUsageWarnThreshold":            "0.98",
		"diskUsageLwmThreshold":             "0.97",
		// This is the value in Pulsar's own configuration files. BookKeeper's default leaves no room for the headers of a
		// message of the maximum size, or of a chunk.
		"nettyMaxFrameSizeBytes": "5253120",
	}
}

// jvmFlags are the flags of every JVM. Those with two dashes and ZooKeeper's size limit come from Pulsar's start script.
// These choices speed up the start:
//   - The serial collector and the C1 compiler start fastest.
//   - The web service takes two fifths of a start, so unused features are off: WADL, resource validation and the scan of
//     jars for extensions.
//   - The initial heap holds everything that a start retains, because a full collection takes 100 ms.
//   - The young generation is below the default third of the heap, because a start fills all of it.
//   - The log line with the whole configuration is suppressed, because formatting it creates a thousand classes, which
//     takes 200 ms.
var jvmFlags = []string{
	"-Xms96m", "-Xmn16m", "-Xmx384m", "-XX:MaxDirectMemorySize=256m", "-Xss512k",
	"-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:+ExitOnOutOfMemoryError",
	"-Djava.net.preferIPv4Stack=true", "-Djute.maxbuffer=10485760",
	"-Dio.netty.tryReflectionSetAccessible=true", "-Dpulsar.allocator.exit_on_oom=true",
	"-Dunlogged=messaging.service.is.ready.*", "-Dlog4j2.configurationFile=log4j2.xml", "-Dlog4j2.disableJmx=true",
	// The broker sets these itself, but the tools do not.
	"-Dbookkeeper.metadata.bookie.drivers=org.apache.pulsar.metadata.bookkeeper.PulsarMetadataBookieDriver",
	"-Dbookkeeper.metadata.client.drivers=org.apache.pulsar.metadata.bookkeeper.PulsarMetadataClientDriver",
	"-Djersey.config.allowSystemPropertiesProvider=true", "-Djersey.config.server.wadl.disableWadl=true",
	"-Djersey.config.server.disableMetainfServicesLookup=true",
	"-Djersey.config.server.resource.validation.disable=true",
	"--add-opens=java.base/sun.net=ALL-UNNAMED",
	"--add-opens=java.base/java.io=ALL-UNNAMED",
	"--add-opens=java.base/java.util.zip=ALL-UNNAMED",
	"--add-opens=java.base/jdk.internal.platform=ALL-UNNAMED",
	"--add-opens=java.base/java.nio=ALL-UNNAMED",
	"--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
	"--add-opens=java.base/java.lang=ALL-UNNAMED",
	"--add-opens=java.management/sun.management=ALL-UNNAMED",
	"--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED",
	// On Java 25, Netty 4.1.121 and 4.2 use other buffer code than in production unless Unsafe is allowed. Java has that
	// flag from 23 on. An older Java must ignore it, because the Java of a user's base image is unknown.
	"-XX:+IgnoreUnrecognizedVMOptions", "--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED",
}

// LoggedVersion captures the version that a broker logs at startup.
var LoggedVersion = regexp.MustCompile(`Starting Pulsar Broker service; version: '([^']+)'`)
