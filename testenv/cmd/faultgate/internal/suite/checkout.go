package suite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Checkout is the directory of the suite's module, which has to be one to write into.
func (s *Suite) Checkout(ctx context.Context) (string, error) {
	if err := s.Locate(ctx); err != nil {
		return "", err
	}
	text, err := s.goCommand(ctx, "env", "-json", "GOMOD", "GOMODCACHE")
	if err != nil {
		return "", err
	}
	var at struct{ GOMOD, GOMODCACHE string }
	if err := json.Unmarshal([]byte(text), &at); err != nil {
		return "", fmt.Errorf("read what go env says: %w", err)
	}
	if at.GOMOD == "" || at.GOMOD == os.DevNull {
		return "", errors.New("there is no go.mod here or above: run this in a clone of the suite's repository")
	}
	root := filepath.Dir(at.GOMOD)
	if strings.HasPrefix(root, at.GOMODCACHE+string(filepath.Separator)) {
		return "", fmt.Errorf("%s is in the module cache, which is read-only: run this in a clone of the suite's repository", root)
	}
	return root, nil
}

// Module returns the go.mod of the suite's directory.
func (s *Suite) Module(ctx context.Context) (string, error) {
	at, err := s.goCommand(ctx, "env", "GOMOD")
	if err == nil && (at == "" || at == os.DevNull) {
		err = errors.New("there is no go.mod here or above; run this in your service's directory, or create a module with go mod init")
	}
	return at, err
}

// Provides reports whether the module has all that the tests of the suite's directory import.
func (s *Suite) Provides(ctx context.Context) bool {
	_, err := s.goCommand(ctx, "list", "-deps", "-test", ".")
	return err == nil
}
