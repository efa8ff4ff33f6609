// Package acceptance tests attached brokers through package testenv. No package imports it, so go mod tidy in a
// user's module ignores its dependencies.
package acceptance
