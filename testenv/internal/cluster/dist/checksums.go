package dist

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

// strictChecksums makes Maven reject a download whose checksum is wrong or missing. Maven 3 otherwise only warns.
const strictChecksums = "--strict-checksums"

var errWrongChecksum = errors.New("a download does not match its checksum: run again, " +
	"and check the mirror or proxy in Maven's settings.xml if the error persists")

// wrongChecksum matches Maven's report of a download that differs from its published checksum.
var wrongChecksum = regexp.MustCompile(`Checksum validation failed, expected .*`)

// lacksChecksum reports whether Maven has missed a checksum, and found no wrong one.
func lacksChecksum(out []byte) bool {
	return bytes.Contains(out, []byte("no checksums available")) && !wrongChecksum.Match(out)
}

// runWithoutSomeChecksums gets the jars from a repository that does not publish all checksums. Maven cannot
// accept a missing checksum and reject a wrong one, so its warnings decide. It gets a temporary local
// repository, because it would keep a wrong download and never check it again.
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
