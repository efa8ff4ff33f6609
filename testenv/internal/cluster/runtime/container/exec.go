package container

import (
	"bytes"
	"context"
	"fmt"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"
)

// exec runs a shell script in a container, and returns what it printed and its exit status.
func (r *Runtime) exec(ctx context.Context, container, script string) (output string, status int, err error) {
	made, err := r.engine.ExecCreate(ctx, container, client.ExecCreateOptions{
		Cmd: []string{"/bin/sh", "-c", script}, Env: []string{"LC_ALL=C"}, AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return "", 0, fmt.Errorf("run a script in %s: %w", container, err)
	}
	attached, err := r.engine.ExecAttach(ctx, made.ID, client.ExecAttachOptions{})
	if err != nil {
		return "", 0, fmt.Errorf("run a script in %s: %w", container, err)
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	var said bytes.Buffer
	if _, err := stdcopy.StdCopy(&said, &said, attached.Reader); err != nil {
		return "", 0, fmt.Errorf("read the output of a script in %s: %w", container, err)
	}
	ended, err := r.engine.ExecInspect(ctx, made.ID, client.ExecInspectOptions{})
	if err != nil {
		return "", 0, fmt.Errorf("get the exit status of a script in %s: %w", container, err)
	}
	return said.String(), ended.ExitCode, nil
}
