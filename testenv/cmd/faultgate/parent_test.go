package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSubcommandOfGoIsFoundAfterItsDirectory(t *testing.T) {
	for line, want := range map[string]string{
		"go tool faultgate run":                        "tool",
		"/usr/local/go/bin/go run . run":               "run",
		"go -C brokertests tool faultgate run":         "tool",
		"go -C=brokertests tool faultgate run":         "tool",
		"go -C tool test ./...":                        "test",
		"go -C brokertests":                            "",
		"make tool":                                    "",
		"go":                                           "",
		"go tool -modfile=tools.mod faultgate version": "tool",
	} {
		_, subcommand := splitGoCall(strings.Fields(line))
		assert.Equal(t, want, subcommand, line)
	}
}
