package container

import (
	"path"
	"strings"
)

// mirrored returns the reference of an image where the user has a mirror of Docker Hub: prefix is that
// of the user's testcontainers (hub.image.name.prefix in ~/.testcontainers.properties, or
// TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX). An image of another registry stays as it is.
func mirrored(prefix, image string) string {
	registry, _, named := strings.Cut(image, "/")
	if prefix == "" || named && (strings.ContainsAny(registry, ".:") || registry == "localhost") {
		return image
	}
	return path.Join(prefix, image)
}
