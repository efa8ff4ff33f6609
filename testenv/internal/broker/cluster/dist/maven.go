package dist

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// strictChecksums makes Maven reject a download whose checksum is wrong or missing. Maven 3 otherwise only warns.
const strictChecksums = "--strict-checksums"

// plugin pins a version of the plugin. The default differs between Maven's releases, and Maven 3.10 and newer take the
// plugin's latest version.
const plugin = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0"

var goal = []string{
	"-B", strictChecksums, "-Dstyle.color=never", "-f", pomFile, plugin + ":copy-dependencies", "-DincludeScope=runtime",
}

// maven puts the jars of a distribution into dir, which must be empty.
func (c *Cache) maven(ctx context.Context, d Distribution, dir string) error {
	if c.Run == nil {
		return errors.New("run maven: the cache has no Runner")
	}
	mvn, err := c.findMaven()
	if err != nil {
		return fmt.Errorf("get the jars of %s: %w", d, err)
	}
	if err := writeProject(dir, d); err != nil {
		return c.writeError(err)
	}
	defer func() { _ = os.Remove(filepath.Join(dir, settingsFile)) }()
	err = c.download(ctx, d, mvn, dir)
	isExplained := err == nil || errors.Is(err, errThrottled) || errors.Is(err, ErrNotThere)
	if isExplained || ctx.Err() != nil || c.isolated() {
		return err
	}
	// The check costs the start of a JVM, so only a failure pays for it.
	switch _, unfit := CheckMaven(ctx, mvn); {
	case errors.Is(unfit, ErrNoMaven):
		return fmt.Errorf("%w;\n%w: fix Maven, %s", err, unfit, useDocker)
	case errors.Is(unfit, ErrOldMaven):
		return fmt.Errorf("%w;\nnote that %w", err, unfit)
	}
	return err
}

// download runs Maven on the project in dir, and repeats it after a failure that another run may avoid or explain.
func (c *Cache) download(ctx context.Context, d Distribution, mvn, dir string) error {
	configured, err := c.restrictRepositories(ctx, d, mvn, dir)
	if err != nil {
		return err
	}
	unlock, err := c.lock(ctx, c.lockOfMaven(), "Maven, which runs for other jars")
	if err != nil {
		return err
	}
	defer unlock()

	out := dir
	if c.isolated() || strings.Contains(dir, "${") {
		out = "." // Maven runs in dir, and would expand ${...}
	}
	args := slices.Concat([]string{mvn}, useSettingsFile, goal, []string{"-DoutputDirectory=" + out})
	printed, err := c.runPatiently(ctx, d, args, dir)
	mayBeCached := cachedFailure(printed) || skippedRepository(printed, configured.repositories[0].id)
	if err != nil && ctx.Err() == nil && mayBeCached && !errors.Is(err, errThrottled) {
		// Maven caches for a day that a repository did not have a file. The repository may have
		// it by now.
		c.progress("Maven has cached an earlier failure; requesting the jars again")
		printed, err = c.runPatiently(ctx, d, append(args, "-U"), dir)
	}
	if err != nil && ctx.Err() == nil && lacksChecksum(printed) && !errors.Is(err, errThrottled) {
		// Maven also calls a checksum missing if the request for it was throttled.
		printed, err = c.runPatiently(ctx, d, args, dir)
	}
	if err == nil || ctx.Err() != nil || errors.Is(err, errThrottled) {
		return err
	}
	if lacksChecksum(printed) {
		return c.runWithoutSomeChecksums(ctx, d, args, dir)
	}
	return err
}

// runWithoutSomeChecksums gets the jars from a repository that does not publish all checksums. Maven cannot accept a
// missing checksum and reject a wrong one, so its output is searched for wrong ones. Maven gets a temporary local
// repository, because it would keep a corrupt download and never check it again.
func (c *Cache) runWithoutSomeChecksums(ctx context.Context, d Distribution, args []string, dir string) error {
	c.progress("Maven's repository lacks checksums for %s; downloads without one are not verified", d)
	const local = "repository" // Maven runs in dir.
	defer os.RemoveAll(filepath.Join(dir, local))
	args = slices.Clone(args)
	args[slices.Index(args, strictChecksums)] = "--lax-checksums"
	printed, err := c.runPatiently(ctx, d, append(args, "-Dmaven.repo.local="+local), dir)
	if wrong := wrongChecksum.Find(printed); wrong != nil {
		return fmt.Errorf("get the jars of %s: maven: %s; %w; log: %s", d, shorten(string(wrong)), errWrongChecksum, c.logFile(d))
	}
	return err
}
