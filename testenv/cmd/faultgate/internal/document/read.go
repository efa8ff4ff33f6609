// Package document finds the JSON documents of faultgate in the files that users have: with a
// byte-order mark, in UTF-16 as PowerShell writes them, with lines of stderr in between, with
// several documents in one file, or truncated.
package document

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

// largest is the maximum size of a file in bytes.
const largest = 256 << 20

// ErrTooLarge is the error of input that exceeds a limit.
var ErrTooLarge = errors.New("the input is too large")

var errFileSize = fmt.Errorf("%w: the file has more than %d MB, which is the limit", ErrTooLarge, largest>>20)

// ErrEmpty is the error of a file with nothing but blanks.
var ErrEmpty = errors.New("it is empty")

// Stdin is the file name that means stdin.
const Stdin = "-"

// Read finds the documents of a file, of a pipe or of stdin. It returns an error if that cannot be
// read or is not text.
func Read(path string) (File, error) {
	f := os.Stdin
	if path != Stdin {
		var err error
		if f, err = os.Open(path); err != nil {
			return File{}, err
		}
		defer f.Close()
	}
	info, err := f.Stat()
	switch {
	case err != nil:
		return File{}, err
	case info.IsDir():
		return File{}, errors.New("it is a directory: name the files in it")
	case info.Size() > largest:
		return File{}, errFileSize
	}
	raw := make([]byte, info.Size())
	n, err := io.ReadFull(f, raw)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return File{}, err
	}
	rest, err := io.ReadAll(io.LimitReader(f, int64(largest+1-n))) // A pipe has no size.
	if err != nil {
		return File{}, err
	}
	if n+len(rest) > largest {
		return File{}, errFileSize
	}
	raw = append(raw[:n], rest...)
	text, err := decoded(raw)
	if err != nil {
		return File{}, err
	}
	if len(skipBlanks(text)) == 0 {
		return File{}, ErrEmpty
	}
	if countObjects(text) > maxObjects {
		return File{}, fmt.Errorf("%w: the file has more than %d JSON objects, which is the limit", ErrTooLarge, maxObjects)
	}
	return find(text), nil
}

// maxObjects bounds the memory for decoding, in which an empty object grows a hundredfold.
const maxObjects = 2_500_000

func countObjects(text []byte) (n int) {
	quoted := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			quoted = !quoted
		case c == '\n':
			quoted = false
		case c == '\\':
			i++
		case c == '{' && !quoted:
			n++
		}
	}
	return n
}

// decoded returns the text in UTF-8. UTF-16 without a byte-order mark is recognized by the first
// character, which is ASCII.
func decoded(raw []byte) ([]byte, error) {
	order, wide := unicode.LittleEndian, len(raw) > 1
	switch {
	case bytes.HasPrefix(raw, []byte("\xff\xfe")), wide && raw[0] != 0 && raw[1] == 0:
	case bytes.HasPrefix(raw, []byte("\xfe\xff")), wide && raw[0] == 0 && raw[1] != 0:
		order = unicode.BigEndian
	default:
		wide = false
	}
	text := raw
	if wide {
		// An incomplete character is the end of a truncated file.
		var err error
		if text, err = unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(raw[:len(raw)&^1]); err != nil {
			return nil, fmt.Errorf("decode UTF-16: %w", err)
		}
	}
	if at := bytes.IndexByte(text, 0); at >= 0 {
		return nil, fmt.Errorf("line %d has a NUL character: the file is damaged or mixes two encodings; save it again as UTF-8",
			lineAt(text, at))
	}
	return text, nil
}

// notUTF8 returns the offset of the first byte that is not valid UTF-8, or -1.
func notUTF8(text []byte) int {
	for at := 0; at < len(text); {
		r, size := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && size == 1 {
			return at
		}
		at += size
	}
	return -1
}

func lineAt(text []byte, at int) int { return 1 + bytes.Count(text[:at], []byte("\n")) }

// Kind is the kind of a document, as a description for messages.
type Kind string

// The known kinds; the zero value is any other JSON.
const (
	Report     Kind = "a report of faultgate run -json"
	Comparison Kind = "a comparison of faultgate compare -json"
	Controls   Kind = "the outcome of faultgate controls -json"
	Catalogue  Kind = "the catalogue of faultgate list -json"
	Record     Kind = "a track record of faultgate controls -record"
	Stream     Kind = "the stream of go test -json"
)

// distinctive lists the JSON fields that identify a kind, in a document or in a list's first element.
var distinctive = []struct {
	field string
	list  bool
	kind  Kind
}{
	{"cells", false, Report}, {"changes", false, Comparison}, {"Action", false, Stream},
	{"outcome", true, Controls}, {"claim", true, Catalogue}, {"date", true, Record},
}

// kindOf identifies a document from its leading fields, so it also works if the document is truncated. begun reports
// whether there was a field.
func kindOf(text []byte) (kind Kind, begun bool) {
	d := json.NewDecoder(bytes.NewReader(text))
	first, _ := d.Token()
	list := first == json.Delim('[')
	if list {
		first, _ = d.Token()
	}
	if first != json.Delim('{') {
		return "", false
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return "", begun
		}
		begun = true
		for _, t := range distinctive {
			if t.list == list && t.field == name && (t.kind != Report || isList(d)) {
				return t.kind, true
			}
		}
		var value json.RawMessage
		if d.Decode(&value) != nil {
			return "", true
		}
	}
	return "", begun
}

// isList reports whether the next value is a list, or the text ends. Other programs' documents may have "cells" of
// another type.
func isList(d *json.Decoder) bool {
	rest, _ := io.ReadAll(io.LimitReader(d.Buffered(), 64))
	rest = bytes.TrimLeft(rest, ": \t\r\n")
	return len(rest) == 0 || rest[0] == '['
}
