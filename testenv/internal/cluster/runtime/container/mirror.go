package container

import (
	"path"
	"strings"

	"github.com/testcontainers/testcontainers-go"
)

// fromHub applies the mirror of testcontainers-go, which the library does only when it creates a container.
func fromHub(image string) string {
	return mirrored(testcontainers.ReadConfig().Config.HubImageNamePrefix, image)
}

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
