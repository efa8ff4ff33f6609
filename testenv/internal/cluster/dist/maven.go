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

var goal = []string{"-B", strictChecksums, "-Dstyle.color=never", "-f", pomFile, "dependency:copy-dependencies", "-DincludeScope=runtime"}

// maven puts the jars of a distribution into dir, which must be empty.
func (c *Cache) maven(ctx context.Context, b Distribution, dir string) error {
	if c.Run == nil {
		return errors.New("run maven: the cache has no Runner")
	}
	mvn, err := c.findMaven()
	if err != nil {
		return fmt.Errorf("get the jars of %s: %w", b, err)
	}
	if err := writeProject(dir, b); err != nil {
		return c.writing(err)
	}
	if !c.isolated {
		unlock, err := c.lock(ctx, c.lockOfMaven(), "Maven, which runs for other jars")
		if err != nil {
			return err
		}
		defer unlock()
	}

	out := dir
	if c.isolated || strings.Contains(dir, "${") {
		out = "." // Maven runs in dir, and would expand ${...}
	}
	args := append(append([]string{mvn}, goal...), "-DoutputDirectory="+out)
	said, err := c.runMaven(ctx, b, args, dir)
	if err != nil && ctx.Err() == nil && cachedFailure(said) {
		// Maven caches for a day that a repository did not have a file. The repository may have
		// it by now.
		c.progress("Maven has cached an earlier failure; requesting the jars again")
		said, err = c.runMaven(ctx, b, append(args, "-U"), dir)
	}
	if err != nil && ctx.Err() == nil && lacksChecksum(said) {
		return c.runWithoutSomeChecksums(ctx, b, args, dir)
	}
	return err
}

// runWithoutSomeChecksums gets the jars from a repository that does not publish all checksums. Maven cannot accept a
// missing checksum and reject a wrong one, so its output is searched for wrong ones. Maven gets a temporary local
// repository, because it would keep a corrupt download and never check it again.
func (c *Cache) runWithoutSomeChecksums(ctx context.Context, b Distribution, args []string, dir string) error {
	c.progress("Maven's repository lacks checksums for %s; downloads without one are not verified", b)
	const local = "repository" // Maven runs in dir.
	defer os.RemoveAll(filepath.Join(dir, local))
	args = slices.Clone(args)
	args[slices.Index(args, strictChecksums)] = "--lax-checksums"
	said, err := c.runMaven(ctx, b, append(args, "-Dmaven.repo.local="+local), dir)
	if wrong := wrongChecksum.Find(said); wrong != nil {
		return fmt.Errorf("get the jars of %s: maven: %s; %w; log: %s", b, shorten(string(wrong)), errWrongChecksum, c.logFile(b))
	}
	return err
}
