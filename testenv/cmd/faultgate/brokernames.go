package main

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
)

var brokerName = regexp.MustCompile(`(?i)^(` + strings.Join(suite.Brokers, "|") + `)(=|$)`)

// lowerBrokerNames lets every command take a name such as RocketMQ. A version or an image keeps its letter case.
func lowerBrokerNames(c *cobra.Command) {
	lower := func(value string) string { return brokerName.ReplaceAllStringFunc(value, strings.ToLower) }
	for _, name := range []string{"broker", "base-broker"} {
		f := c.Flags().Lookup(name)
		if f == nil {
			continue
		}
		several, takesSeveral := f.Value.(pflag.SliceValue)
		if !takesSeveral {
			_ = f.Value.Set(lower(f.Value.String())) // These flags take any text.
			continue
		}
		if values := several.GetSlice(); len(values) > 0 {
			for i := range values {
				values[i] = lower(values[i])
			}
			_ = several.Replace(values)
		}
	}
}
