package servicetest

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strings"

	"golang.org/x/net/http/httpguts"
)

type message struct {
	value []byte
	// headers are pairs of a name and a value.
	headers [][2]string
}

func (s *spec) messagePlaceholders() []string {
	names := []string{"id", "key", "group"}
	for _, t := range s.topics() {
		names = append(names, t.placeholder)
	}
	if s.out.shape == viaHTTP {
		names = append(names, "out")
	}
	return names
}

var headerName = regexp.MustCompile(`^[[:graph:]]+$`)

func (s *spec) checkHeaders() error {
	if len(s.Headers) > 0 && s.in.shape == viaStdio {
		return errors.New("stdin has no headers")
	}
	const maxHeaderBytes = 16 << 10 // RocketMQ has room for 32 KiB.
	if len(strings.Join(s.Headers, "")) > maxHeaderBytes {
		return errors.New("the headers are larger than 16 KiB")
	}
	for i, header := range s.Headers {
		name, value, found := strings.Cut(header, "=")
		fitsHTTP := httpguts.ValidHeaderFieldName(name) && httpguts.ValidHeaderFieldValue(value)
		if !found || !headerName.MatchString(name) || s.in.shape == viaHTTP && !fitsHTTP {
			return fmt.Errorf("header %d is invalid: write NAME=VALUE", i+1)
		}
	}
	return nil
}

// messageValues returns the placeholders of the message whose ID ends with n.
func (r *run) messageValues(n, key int) values {
	v := maps.Clone(r.shared)
	v["id"] = r.prefix.id(n)
	v["key"] = keyName(key)
	return v
}

func (s *spec) headersWith(v values) (headers [][2]string) {
	for _, header := range s.Headers {
		name, value, _ := strings.Cut(header, "=")
		headers = append(headers, [2]string{name, v.expand(value)})
	}
	return headers
}
