package main

import (
	"fmt"
	"regexp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// longFlag matches a word that is a flag with one dash, and no shorthand.
var longFlag = regexp.MustCompile(`^-([a-z][a-z_-]+)(=|$)`)

// doubleDashed lets flags be written as the go command's are, with one dash:
// "-client" becomes "--client". What follows "--" is go test's, and stays.
func doubleDashed(root *cobra.Command, args []string) []string {
	takesValue := map[string]bool{}
	for _, c := range root.Commands() {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if f.NoOptDefVal == "" && len(args) > 0 && c.Name() == args[0] {
				takesValue["--"+f.Name] = true
			}
		})
	}
	out := make([]string, 0, len(args))
	for i, a := range args {
		if a == "--" {
			return append(out, args[i:]...)
		}
		if longFlag.MatchString(a) && (i == 0 || !takesValue[out[i-1]]) {
			a = "-" + a
		}
		out = append(out, a)
	}
	return out
}

// rejectRepeated returns an error if a flag that takes one value is given two, of which pflag would drop the first.
func rejectRepeated(args []string) error {
	c, flags, _ := newRoot().Find(args) // The command reports any other mistake itself.
	var repeated error
	values := map[string]string{}
	_ = c.Flags().ParseAll(flags, func(f *pflag.Flag, value string) error {
		_, takesSeveral := f.Value.(pflag.SliceValue)
		if earlier, seen := values[f.Name]; seen && earlier != value && !takesSeveral {
			repeated = fmt.Errorf("--%s is given twice, but takes one value", f.Name)
		}
		values[f.Name] = value
		return repeated
	})
	return repeated
}

func flagNames(c *cobra.Command) (names []string) {
	c.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	return names
}
