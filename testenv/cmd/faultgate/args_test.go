package main

import (
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
)

func TestMisspeltFlagNamesTheNearest(t *testing.T) {
	for want, args := range map[string][]string{
		"unknown flag: --recovry; did you mean --recovery?":    {"service", "-recovry", "45s"},
		"unknown flag: --filter; did you mean --filters?":      {"service", "-filter"},
		"unknown flag: --envv; did you mean --env?":            {"service", "-envv=A=b"},
		"unknown flag: --frobnicate; see faultgate run --help": {"run", "-frobnicate"},
	} {
		_, stderr := says(t, exitUsage, args...)
		assert.Equal(t, "faultgate: "+want+"\n", stderr)
	}
	args := []string{"service", "--message", "-json", "--json", "--", "-in"}
	assert.Equal(t, args, doubleDashed(newRoot(), []string{"service", "-message", "-json", "-json", "--", "-in"}))
}

func TestNoRepeatedFlagIsDropped(t *testing.T) {
	for _, c := range newRoot().Commands() {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			_, takesSeveral := f.Value.(pflag.SliceValue)
			err := rejectRepeated([]string{c.Name(), "--" + f.Name + "=1", "--" + f.Name + "=0"})
			assert.Equal(t, takesSeveral, err == nil, "%s --%s", c.Name(), f.Name)
		})
	}
	_, stderr := says(t, exitUsage, "service", "-group", "a", "-group", "b")
	assert.Contains(t, stderr, "--group is given twice")
	assert.NoError(t, rejectRepeated([]string{"run", "--json", "--json", "--", "--case=a", "--case=b"}))
}
