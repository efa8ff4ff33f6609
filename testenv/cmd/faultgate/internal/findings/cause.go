package findings

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Cause is the place in a product's source that causes a bug.
type Cause struct {
	// Function is the faulty function or method.
	Function string `json:"function"`
	// File is the function's path in the product's repository.
	File string `json:"file"`
	// Release is the version whose source was read.
	Release string `json:"release"`
	// Text says in one sentence what the function does wrong.
	Text string `json:"text"`
	// Proven means that the finding's test passed with a copy of Release in which only this code was changed. Otherwise
	// the cause is model-labelled, from reading the source.
	Proven bool `json:"proven"`
}

// DescribeCause returns the cause and its evidence in Markdown. If no cause is known, it says so for an open,
// reproduced bug, and returns "" for other bugs.
func (f *Finding) DescribeCause() string {
	c := f.Cause
	switch {
	case c == nil && f.Reproduced() && f.Status() == "open":
		return "The cause has not been found."
	case c == nil:
		return ""
	}
	basis := "This cause is model-labelled: it comes from reading the source, and no run has proven it."
	if c.Proven {
		basis = "This cause is proven: the test passes with a copy of that release in which only this place is changed."
	}
	return fmt.Sprintf("`%s` in `%s` of %s. %s %s", c.Function, c.File, c.Release, c.Text, basis)
}

func (f *Finding) validateCause() error {
	switch c := f.Cause; {
	case c == nil:
		return nil
	case slices.Contains([]string{c.Function, c.File, c.Release, c.Text}, ""):
		return errors.New("its cause needs a function, a file, a release and a text")
	case strings.Contains(c.Function+c.File, "`"):
		return errors.New("the function and the file of its cause must be plain names without backticks")
	case !strings.HasSuffix(c.Text, "."):
		return errors.New("the text of its cause must be a sentence that ends with a period")
	case c.Proven && !f.Reproduced():
		return errors.New("its cause cannot be proven, because no test reproduces the bug")
	case !f.Affects(c.Release).Known():
		return fmt.Errorf("its cause is in %s, which is not known to have the bug", c.Release)
	}
	return nil
}
