package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/spelling"
)

// mayBeEmpty are flags whose empty value is as good as none: of a setting, which then has its
// default, and of what a new case does not have yet.
var mayBeEmpty = []string{"runtime", "profile", "issue", "claim"}

// refuseEmpty refuses empty values of flags. They come from scripts, of variables that are not set:
// taken for flags that were not given, they would run every case or write no file.
func refuseEmpty(c *cobra.Command, _ []string) error {
	var wrong error
	c.Flags().Visit(func(f *pflag.Flag) {
		if wrong == nil && isEmpty(f) && !slices.Contains(mayBeEmpty, f.Name) {
			wrong = emptyValue(f)
		}
	})
	return wrong
}

func isEmpty(f *pflag.Flag) bool {
	if several, is := f.Value.(pflag.SliceValue); is {
		all := several.GetSlice()
		return len(all) == 0 || slices.Contains(all, "")
	}
	return f.Value.String() == ""
}

func emptyValue(f *pflag.Flag) error {
	return fmt.Errorf("--%s has an empty value; was a variable without a value meant to set it? Give it one, or leave the flag out", f.Name)
}

// wrongFlag says of an empty number the same as of an empty text, and names the nearest flag to an unknown one.
func wrongFlag(c *cobra.Command, err error) error {
	var invalid *pflag.InvalidValueError
	if errors.As(err, &invalid) && invalid.GetValue() == "" {
		return emptyValue(invalid.GetFlag())
	}
	if unknown, is := errors.AsType[*pflag.NotExistError](err); is && unknown.GetSpecifiedShortnames() == "" {
		if name := spelling.Nearest(unknown.GetSpecifiedName(), flagNames(c)); name != "" {
			return fmt.Errorf("%w; did you mean --%s?", err, name)
		}
		return fmt.Errorf("%w; see %s --help", err, c.CommandPath())
	}
	return err
}
