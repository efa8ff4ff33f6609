package servicetest

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// readProtobuf compiles a .proto file. An empty name selects its first message.
func (s *spec) readProtobuf(file, name string) (*schema, error) {
	texts := map[string]string{}
	compiler := protocompile.Compiler{MaxParallelism: 1, Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{
		Accessor: func(imported string) (_ io.ReadCloser, err error) {
			path := file
			if len(texts) > 0 {
				path = findImport(s.inDir(file), imported)
			}
			if path == "" {
				return nil, fmt.Errorf("%s: %w", imported, fs.ErrNotExist)
			}
			text, err := s.readSchemaFile(path)
			if err == nil {
				texts[imported] = text
			}
			return io.NopCloser(strings.NewReader(text)), err
		},
	})}
	files, err := compiler.Compile(context.Background(), filepath.Base(file))
	if err != nil {
		return nil, fmt.Errorf("compile the schema %q: %.300s", file, err.Error())
	}
	all := messagesIn(files[0].Messages())
	var names []string
	for _, m := range all {
		names = append(names, string(m.FullName()))
	}
	at := slices.IndexFunc(names, func(full string) bool { return name == "" || strings.HasSuffix("."+full, "."+name) })
	if at < 0 {
		return nil, fmt.Errorf("the schema %q has no message %q; it has %.300s", file, name, fmt.Sprint(names))
	}
	found := &schema{selector: messageIndexes(all[at]), encode: func(text string) ([]byte, error) {
		message := dynamicpb.NewMessage(all[at])
		if err := (protojson.UnmarshalOptions{Resolver: files.AsResolver()}).Unmarshal([]byte(text), message); err != nil {
			return nil, err
		}
		return proto.MarshalOptions{Deterministic: true}.Marshal(message)
	}}
	found.main = found.describe(files[0], texts)
	return found, nil
}

// findImport looks beside a file and in the directories above it, one of which is the root of the imports.
func findImport(file, imported string) string {
	for dir := filepath.Dir(file); filepath.IsLocal(imported); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, imported)); err == nil {
			return filepath.Join(dir, imported)
		}
		if dir == filepath.Dir(dir) {
			break
		}
	}
	return ""
}

// messagesIn returns the messages, and then those that are nested in them.
func messagesIn(messages protoreflect.MessageDescriptors) (all []protoreflect.MessageDescriptor) {
	var nested []protoreflect.MessageDescriptor
	for i := range messages.Len() {
		if m := messages.Get(i); !m.IsMapEntry() {
			all, nested = append(all, m), append(nested, messagesIn(m.Messages())...)
		}
	}
	return append(all, nested...)
}

// messageIndexes returns the path to a message in its file, as Confluent's wire format has it.
func messageIndexes(message protoreflect.Descriptor) []byte {
	var path []int
	for d := message; d.Parent() != nil; d = d.Parent() {
		path = slices.Insert(path, 0, d.Index())
	}
	if slices.Equal(path, []int{0}) { // The first message has a short form.
		return []byte{0}
	}
	encoded := binary.AppendVarint(nil, int64(len(path)))
	for _, index := range path {
		encoded = binary.AppendVarint(encoded, int64(index))
	}
	return encoded
}

// describe returns a file as the registry has it, and adds its imports to the schema. Every client has the standard
// imports, which texts lacks.
func (s *schema) describe(file protoreflect.FileDescriptor, texts map[string]string) registered {
	type reference struct {
		Name    string `json:"name"`
		Subject string `json:"subject"`
		Version int    `json:"version"`
	}
	var references []reference
	for i := range file.Imports().Len() {
		imported := file.Imports().Get(i).FileDescriptor
		if _, isOwn := texts[imported.Path()]; !isOwn {
			continue
		}
		references = append(references, reference{imported.Path(), imported.Path(), 1})
		if !slices.ContainsFunc(s.imports, func(other registered) bool { return other.Subject == imported.Path() }) {
			described := s.describe(imported, texts)
			s.imports = append(s.imports, described)
		}
	}
	// Neither of these values can fail to encode.
	descriptor, _ := proto.Marshal(protodesc.ToFileDescriptorProto(file))
	described := registered{
		Schema: texts[file.Path()], SchemaType: "PROTOBUF", Subject: file.Path(), serialized: base64.StdEncoding.EncodeToString(descriptor),
	}
	if references != nil {
		described.References, _ = json.Marshal(references)
	}
	return described
}
