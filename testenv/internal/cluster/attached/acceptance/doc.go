// Package acceptance tests attached brokers through package testenv. No package imports it, so its dependencies stay out
// of the go.sum of users.
package acceptance
