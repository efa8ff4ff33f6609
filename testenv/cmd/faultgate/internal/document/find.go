package document

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// Document is a JSON value that begins a line.
type Document struct {
	Kind Kind
	// Line is the line on which the document begins, counted from 1.
	Line int
	JSON []byte
	// Err is set if the document is truncated or damaged.
	Err error
}

// File has the documents that were found in a file.
type File struct {
	Documents []Document
	// Beside is the number of the first line that is not part of a document, or 0.
	Beside int
}

// ErrCut is the error of a truncated document.
var ErrCut = errors.New("it is truncated")

// find returns each document, and treats the lines between them as text. It stops after a damaged faultgate document,
// because the rest may belong to that document.
func find(text []byte) File {
	var f File
	line, rest := 1, text
	for {
		from := skipBlanks(rest)
		line += bytes.Count(rest[:len(rest)-len(from)], []byte("\n"))
		if len(from) == 0 {
			return f
		}
		size := 0
		if from[0] == '{' || from[0] == '[' {
			var d Document
			d, size = parse(from, line)
			if size > 0 {
				f.Documents = append(f.Documents, d)
			}
			if d.Err != nil {
				return f
			}
		}
		if size == 0 {
			f.Beside = cmp.Or(f.Beside, line)
			size = bytes.IndexByte(from, '\n')
			if size < 0 {
				return f
			}
		}
		line += bytes.Count(from[:size], []byte("\n"))
		rest = from[size:]
	}
}

// parse reads the document at the start of text, and returns its length, or 0 if there is none.
func parse(text []byte, line int) (Document, int) {
	value, err := firstValue(text)
	if err == nil {
		kind, _ := kindOf(value)
		found := Document{Kind: kind, Line: line, JSON: value}
		if at := notUTF8(value); kind != "" && at >= 0 {
			found.Err = fmt.Errorf("line %d is neither UTF-8 nor UTF-16", line-1+lineAt(value, at))
		}
		return found, len(value)
	}
	kind, begun := kindOf(text)
	cut := errors.Is(err, io.ErrUnexpectedEOF)
	if kind == "" && (!cut || begun) {
		return Document{}, 0 // a line that only looks like one
	}
	switch invalid, isInvalid := errors.AsType[*json.SyntaxError](err); {
	case cut:
		err = ErrCut
	case isInvalid:
		at := min(int(invalid.Offset), len(text))
		err = fmt.Errorf("line %d: %w", line-1+lineAt(text, max(at-1, 0)), err)
	}
	return Document{Kind: kind, Line: line, JSON: text, Err: err}, len(text)
}

// firstValue returns the JSON value with which the text begins. It does not copy a value that ends the text.
func firstValue(text []byte) (value json.RawMessage, err error) {
	if json.Valid(text) {
		return bytes.TrimSpace(text), nil
	}
	err = json.NewDecoder(bytes.NewReader(text)).Decode(&value)
	return value, err
}

// skipBlanks trims leading white space and byte-order marks, which occur in the middle of concatenated files.
func skipBlanks(text []byte) []byte { return bytes.TrimLeft(text, " \t\r\n\ufeff") }
