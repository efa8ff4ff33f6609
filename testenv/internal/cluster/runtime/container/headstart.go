package container

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/headstart"
)

// classList is the file to which a node without an archive writes the classes that it loads.
const classList = home + "/classes.txt"

// withClasses adds class-data archives to an image that was built here, if their class lists are
// known. An error only makes starts slower, so it is reported as progress.
func (r *Runtime) withClasses(ctx context.Context, plain image, report progress) image {
	lists := headstart.New(r.cache.Dir, plain.key, nil).Lists()
	if len(lists) == 0 {
		return plain
	}
	ref, err := r.classImage(ctx, plain.ref, lists, report)
	if err != nil {
		report("start %s without class archives: %v", plain.ref, err)
		return plain
	}
	with := plain
	with.ref, with.classes = ref, map[string]bool{}
	for main := range lists {
		with.classes[main] = true
	}
	return with
}

func (r *Runtime) classImage(ctx context.Context, ref string, lists map[string]string, report progress) (string, error) {
	sum := sha256.New()
	for _, main := range slices.Sorted(maps.Keys(lists)) {
		text, err := os.ReadFile(lists[main])
		if err != nil {
			return "", fmt.Errorf("read a list of classes: %w", err)
		}
		_, _ = fmt.Fprintf(sum, "%s %d\n%s", main, len(text), text)
	}
	repo, tag, _ := strings.Cut(ref, ":")
	tag += "-classes-" + hex.EncodeToString(sum.Sum(nil))[:12]
	dump := headstart.Dump(`"$list"`, `"$archive"`, `"$classpath"`)
	return r.once(ctx, repo, tag, report, func() (*dist.Archive, error) { return dist.ClassContext(ref, lists, dump) })
}

// classFlags returns the JVM flags that use the archive or, without one, record the loaded
// classes.
func (n *node) classFlags(main string) []string {
	switch {
	case n.image.given != nil:
		return nil
	case n.image.classes[main]:
		return headstart.Use(path.Join(dist.ClassDir, main+".jsa"))
	}
	return []string{headstart.Record(classList)}
}

// withHeadStart replaces the setup by the files that an earlier node's setup created. After the
// first start it leaves Makes empty: the node has changed those files since.
func (n *node) withHeadStart(l broker.Launch) broker.Launch {
	if !n.begun && l.Makes != "" {
		var made map[string][]byte
		if made, n.copied = n.heads.Setup(l.MadeFrom); n.copied {
			l.Files = maps.Clone(l.Files)
		}
		for name, content := range made {
			l.Files[path.Join(l.Makes, name)] = string(content)
		}
	}
	if n.copied {
		l.Setup = nil
	}
	if n.begun {
		l.Makes = ""
	}
	return l
}

func (n *node) Keep(ctx context.Context) error {
	l := n.Launch()
	var errs error
	if n.image.given == nil && !n.image.classes[l.Main.Class] {
		list, err := n.readOut(ctx, classList)
		if err == nil {
			err = n.heads.KeepClasses(l.Main.Class, list[path.Base(classList)])
		}
		errs = errors.Join(errs, err)
	}
	if l.Makes != "" && !n.copied {
		made, err := n.readOut(ctx, madeCopy)
		if err == nil {
			err = n.heads.KeepSetup(l.MadeFrom, made)
		}
		errs = errors.Join(errs, err)
	}
	if errs != nil {
		return fmt.Errorf("keep the head start of %s: %w", n.Name(), errs)
	}
	return nil
}

// readOut reads a file, or all files below a directory of the container. It returns their content
// by path, relative to the directory.
func (n *node) readOut(ctx context.Context, name string) (map[string][]byte, error) {
	found, err := n.engine.CopyFromContainer(ctx, n.container, client.CopyFromContainerOptions{SourcePath: name})
	if errdefs.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer found.Content.Close()
	files := map[string][]byte{}
	for r := tar.NewReader(found.Content); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return nil, err
		}
		if h.Typeflag != tar.TypeReg {
			continue
		}
		content, err := io.ReadAll(r)
		if err != nil {
			return nil, err
		}
		file := h.Name
		if rest, is := strings.CutPrefix(file, path.Base(name)+"/"); is {
			file = rest
		}
		files[file] = content
	}
}
