package findings

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

func (f *Finding) validate() error {
	if err := cmp.Or(f.validateReleases(), f.validateFields(), f.validateFixes(), f.validateCause()); err != nil {
		return err
	}
	if _, err := regexp.Compile(f.Signature); err != nil {
		return err
	}
	if f.Conditions != nil {
		if err := f.Conditions.validate(); err != nil {
			return err
		}
	}
	if f.Episode != nil {
		return f.Episode.validate()
	}
	return nil
}

// validateReleases rejects versions that are not releases. The list of a broker's releases omits the oldest ones.
func (f *Finding) validateReleases() error {
	p := f.product
	for _, v := range slices.Concat([]string{f.Feature, f.Introduced, f.Since, f.LastSeen}, f.Unaffected, f.Fixes()) {
		if v == "" || len(p.releases) == 0 || p.Module == "" && Before(v, p.releases[0]) {
			continue
		}
		if !slices.Contains(p.releases, v) {
			return fmt.Errorf("%s is not among the releases of %s", v, p.Name)
		}
	}
	return nil
}

func (f *Finding) validateFields() error {
	switch {
	case (f.Name == "") == (len(f.Cases) == 0), !slices.Contains(Impacts, f.Impact):
		return fmt.Errorf("it needs either cases or an id, and one of the impacts %v", Impacts)
	case f.Reproduced() && len(f.KnownBad()) == 0:
		return errors.New("all versions with which its cases fail are listed as unaffected")
	case f.Reproduced() && f.Workaround == "":
		return errors.New("it needs a workaround")
	case (f.Impact == "loss" || f.Impact == "panic") && f.HasWorkaround() && f.WorkaroundRun == "":
		return errors.New(`its workaround needs workaround_run; run it, or replace it with "None has been tested."`)
	case f.ReportedOfBroker() && (len(f.Reports) == 0 || f.Title == ""):
		return errors.New("it needs a title and a report")
	case !f.ReportedOfBroker() && !f.Reproduced() && (len(f.Reports) == 0 || f.OldestKnown() == ""):
		return errors.New("it needs a report, and introduced or since")
	}
	return nil
}

func (f *Finding) validateFixes() error {
	p, fixes := f.product, f.Fixes()
	oldest := cmp.Or(f.OldestKnown(), f.Feature)
	switch {
	case len(seq.Set(seq.Map(fixes, Line))) < len(fixes):
		return errors.New("it has two fixes in one release line")
	case f.Fixed != "" && fixes[len(fixes)-1] != f.Fixed:
		return errors.New("a backport is newer than fixed")
	case oldest != "" && f.excludes(oldest), slices.ContainsFunc(f.Failing(), f.excludes):
		return errors.New("an affected version is outside its range")
	case f.UnreleasedFix != "" && f.Fixed != "":
		return fmt.Errorf("it has an unreleased_fix, although %s has the fix", f.Fixed)
	case f.UnreleasedFix != "" && !strings.HasPrefix(f.UnreleasedFix, "https://"):
		return errors.New("its unreleased_fix must be an https URL")
	case f.FixFor(p.Recommended) != "" && !f.FixedBy(p.Recommended) && !f.ReportedOfBroker():
		return fmt.Errorf("the recommended version %q of %s lacks the fix in %s", p.Recommended, p.Name, f.FixFor(p.Recommended))
	}
	return nil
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
