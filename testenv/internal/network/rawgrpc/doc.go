// Package rawgrpc transports gRPC messages as bytes, without knowing any service. Its Relay is a
// server that forwards every call to another server, and can drop, delay or replace responses.
package rawgrpc
