package testenv

import (
	"context"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/catalogue"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// pick returns the version and the image of the broker to start: those that a test names, else those
// of the broker's setting. The version of an image is read from it.
func (e *Env) pick(broker, version, image, setting string) (pickedVersion, pickedImage string) {
	e.t.Helper()
	if version == "" && image == "" {
		if !settings.IsImage(setting) {
			return setting, ""
		}
		image = setting
	}
	if image == "" {
		return version, ""
	}
	found, err := e.versionIn(e.ctx, broker, image, version)
	if err != nil {
		e.attr("broker", broker)
		e.attr("broker_version", release(version, image))
		e.endUnproven(evidence.NotStarted, "start %s: %v", broker, err)
	}
	return found, image
}

// versionIn returns the version of the broker in an image, which is pulled if the engine does not
// have it. It returns an error if the image has another version than is wanted.
func (e *Env) versionIn(ctx context.Context, broker, image, wanted string) (string, error) {
	defer e.timePhase(preparing)()
	bill, err := catalogue.InImage(broker, image)
	if err != nil {
		return "", err
	}
	bill.Version = wanted
	rt, err := runtimeOf(ctx, e.settings)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, placeLimit)
	defer cancel()
	found, err := rt.Prepare(ctx, bill, func(format string, args ...any) { e.say("prepare", format, args...) })
	return found.Version, err
}

// release is what results are recorded of: "3.9.2", or "3.9.2 (acme/kafka:7)" for that version in an
// image, whose results are not those of the release.
func release(version, image string) string {
	switch {
	case image == "":
		return version
	case version == "":
		return image
	}
	return fmt.Sprintf("%s (%s)", version, image)
}
