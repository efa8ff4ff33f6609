// Package acceptance tests attached brokers through package testenv and the command. It is a separate module, so that
// users do not inherit its version of kfake.
package acceptance
