// Package broker describes the nodes of any broker as data: their jars, configuration files and
// ports. It does not depend on a runtime: a node gets a Site, which describes where it runs.
package broker
