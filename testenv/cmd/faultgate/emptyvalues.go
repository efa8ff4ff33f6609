package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/spelling"
)

// mayBeEmpty are the flags for which an empty value means the default.
var mayBeEmpty = []string{"runtime", "profile", "issue", "claim"}

// rejectEmptyFlags returns an error for the first flag with an empty value. Such a value usually comes from an unset
// variable in a script. If it counted as an omitted flag, the command would run every case or write no report.
func rejectEmptyFlags(c *cobra.Command) error {
	var err error
	c.Flags().Visit(func(f *pflag.Flag) {
		if err == nil && isEmpty(f) && !slices.Contains(mayBeEmpty, f.Name) {
			err = emptyFlagError(f)
		}
	})
	return err
}

// isEmpty reports whether a flag's value, or any of its values, is empty.
func isEmpty(f *pflag.Flag) bool {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		values := list.GetSlice()
		return len(values) == 0 || slices.Contains(values, "")
	}
	return f.Value.String() == ""
}

func emptyFlagError(f *pflag.Flag) error {
	return fmt.Errorf("--%s has an empty value; check for an unset shell variable, or omit the flag", f.Name)
}

// explainFlagError improves an error of the flag parser. It reports an empty number or duration as an empty value, and
// suggests a similar flag for an unknown one.
func explainFlagError(c *cobra.Command, err error) error {
	var invalid *pflag.InvalidValueError
	if errors.As(err, &invalid) && invalid.GetValue() == "" {
		return emptyFlagError(invalid.GetFlag())
	}
	if unknown, is := errors.AsType[*pflag.NotExistError](err); is && unknown.GetSpecifiedShortnames() == "" {
		if name := spelling.Nearest(unknown.GetSpecifiedName(), flagNames(c)); name != "" {
			return fmt.Errorf("%w; did you mean --%s?", err, name)
		}
		return fmt.Errorf("%w; see %s --help", err, c.CommandPath())
	}
	return err
}
