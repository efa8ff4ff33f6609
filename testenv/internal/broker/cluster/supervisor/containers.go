package supervisor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/moby/moby/client"

	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

// Label is on every container, image, network and volume of a session; its value is the session's id.
const Label = "io.brokerfault.session"

const (
	removalLimit = 30 * time.Second
	// abandonedPingLimit is short, because each run waits for the engine of an abandoned session, which may be gone.
	abandonedPingLimit = 3 * time.Second
	// guardSuffix ends the Label of a session's guard, which is removed last.
	guardSuffix = "-guard"
)

// Guard describes a copy of this program that removes the session's containers once its standard input is closed.
type Guard struct {
	// Label is the value of Label for the guard's own container.
	Label string
	Env   []string
	// Input has to be written to its standard input.
	Input []byte
}

// Guard returns a guard that reaches the session's engine at host.
func (s *Session) Guard(host string) Guard {
	line, _ := json.Marshal(request{Op: opEngine, Engine: Engine{Host: host}}) // Strings always marshal.
	return Guard{
		Label: s.ID + guardSuffix,
		Env:   []string{settings.Supervise + "=" + asGuard, settings.SuperviseSession + "=/" + s.ID},
		Input: append(line, '\n'),
	}
}

// removeContainers removes the containers, images, networks and volumes with the session's label. A request to create a
// container may still be in flight when its sender is killed, so it waits for several consecutive empty listings. After
// an error, something may be left.
func removeContainers(engine Engine, session string, pingLimit time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), removalLimit)
	defer cancel()
	cli, err := engine.Ping(ctx, pingLimit)
	if err != nil {
		return fmt.Errorf("reach the container engine at %q: %w", engine.Host, err)
	}
	defer cli.Close()
	const emptyListings = 4
	for empty := 0; empty < emptyListings; {
		found, err := removeOnce(ctx, cli, session)
		switch {
		case ctx.Err() != nil:
			return errors.Join(ctx.Err(), err)
		case found || err != nil:
			empty = 0
		default:
			empty++
		}
		time.Sleep(150 * time.Millisecond)
	}
	_, _ = removeOnce(ctx, cli, session+guardSuffix) // A guard that has started removes itself.
	return nil
}

// removeOnce makes one pass of removeContainers, and reports whether it found anything to remove.
func removeOnce(ctx context.Context, cli client.APIClient, session string) (found bool, err error) {
	filters := make(client.Filters).Add("label", Label+"="+session)
	containers, err := cli.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return false, err
	}
	for _, c := range containers.Items {
		found = true
		_, e := cli.ContainerRemove(ctx, c.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		err = errors.Join(err, e)
	}
	images, e := cli.ImageList(ctx, client.ImageListOptions{Filters: filters})
	err = errors.Join(err, e)
	for _, i := range images.Items {
		found = true
		_, e := cli.ImageRemove(ctx, i.ID, client.ImageRemoveOptions{})
		err = errors.Join(err, e)
	}
	networks, e := cli.NetworkList(ctx, client.NetworkListOptions{Filters: filters})
	if e != nil {
		return found, errors.Join(err, e)
	}
	for _, n := range networks.Items {
		found = true
		_, e := cli.NetworkRemove(ctx, n.ID, client.NetworkRemoveOptions{})
		err = errors.Join(err, e)
	}
	// Anonymous volumes were removed with their containers.
	volumes, e := cli.VolumeList(ctx, client.VolumeListOptions{Filters: filters})
	if e != nil {
		return found, errors.Join(err, e)
	}
	for _, v := range volumes.Items {
		found = true
		_, e := cli.VolumeRemove(ctx, v.Name, client.VolumeRemoveOptions{})
		err = errors.Join(err, e)
	}
	return found, err
}
