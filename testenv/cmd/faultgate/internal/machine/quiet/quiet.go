// Package quiet silences the global logger of testcontainers-go, which prints ten lines when it first connects to an engine.
// Only the command imports it, because that logger belongs to the user in a test. It is a separate package so that it is
// initialized before package service, whose initializer may run the claims.
package quiet

import "github.com/testcontainers/testcontainers-go/log"

func init() { log.SetDefault(log.NewNoopLogger()) }
