package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
)

// Fetch implements runtime.Node.
func (n *node) Fetch(ctx context.Context, distribution dist.Distribution, progress func(format string, args ...any)) error {
	_, err := n.runtime.jars(ctx, distribution, progress)
	return err
}

// Become implements runtime.Node.
func (n *node) Become(ctx context.Context, next broker.Node, progress func(format string, args ...any)) error {
	if n.runs() {
		return fmt.Errorf("change %s: it is running", n.Name())
	}
	if err := runtime.Fits(n.node, next); err != nil {
		return fmt.Errorf("change %s: %w", n.Name(), err)
	}
	jars, err := n.runtime.jars(ctx, next.Distribution, progress)
	if err != nil {
		return err
	}
	n.jars, n.node = jars, next
	n.start = n.runtime.store(jars.Key, progress)
	n.findArchive(ctx)
	return nil
}

// Wipe implements runtime.Node.
func (n *node) Wipe(context.Context) error {
	if n.runs() {
		return fmt.Errorf("wipe %s: it is running", n.Name())
	}
	n.setUp, n.process = false, nil
	return os.RemoveAll(filepath.Join(n.home, n.node.Data))
}
