// Package library lists the client libraries that brokerfault has adapters for.
package library

import "slices"

// Library is a client library, under all module paths that it has had.
type Library struct {
	// Module is the current module path.
	Module string
	// Former is the module path of earlier releases, or empty. Both paths share one sequence of versions.
	Former string
	// Broker is "kafka", "pulsar" or "rocketmq".
	Broker string
	// Carriers are the modules that encode the client's requests or carry its connections. A service can upgrade
	// them without upgrading the client.
	Carriers []string
	// Package is the directory of the library's cases in the module testenv/clients. It is empty if the cases are
	// in the root module.
	Package string
	// Cgo reports whether the library needs a C compiler.
	Cgo bool
}

// All has every supported library.
var All = []Library{
	{Module: "github.com/twmb/franz-go", Broker: "kafka", Carriers: []string{"github.com/twmb/franz-go/pkg/kmsg"}},
	{Module: "github.com/IBM/sarama", Former: "github.com/Shopify/sarama", Broker: "kafka", Package: "kafkaclients"},
	{Module: "github.com/segmentio/kafka-go", Broker: "kafka", Package: "kafkaclients"},
	{Module: "github.com/confluentinc/confluent-kafka-go/v2", Former: "github.com/confluentinc/confluent-kafka-go",
		Broker: "kafka", Package: "kafkaclients", Cgo: true},
	{Module: "github.com/apache/pulsar-client-go", Broker: "pulsar"},
	{Module: "github.com/apache/rocketmq-clients/golang/v5", Broker: "rocketmq", Carriers: []string{"google.golang.org/grpc"}},
	{Module: "github.com/apache/rocketmq-client-go/v2", Broker: "rocketmq", Package: "rocketmqclients"},
}

// Paths returns the library's module paths, the current one first.
func (l Library) Paths() []string {
	if l.Former == "" {
		return []string{l.Module}
	}
	return []string{l.Module, l.Former}
}

// Paths returns the current and former module paths of all libraries.
func Paths() []string {
	var all []string
	for _, l := range All {
		all = append(all, l.Paths()...)
	}
	return all
}

// Of returns the library that has, or had, a module path.
func Of(module string) (Library, bool) {
	for _, l := range All {
		if slices.Contains(l.Paths(), module) {
			return l, true
		}
	}
	return Library{}, false
}

// Current returns the current path of a library's module, and any other path unchanged.
func Current(module string) string {
	if l, ok := Of(module); ok {
		return l.Module
	}
	return module
}
