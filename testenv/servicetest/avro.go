package servicetest

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/hamba/avro/v2"
)

func (s *spec) readAvro(file string) (*schema, error) {
	text, err := s.readSchemaFile(file)
	if err != nil {
		return nil, err
	}
	parsed, err := avro.ParseWithCache(text, "", &avro.SchemaCache{})
	if err != nil {
		return nil, fmt.Errorf("the schema %q is neither Avro in JSON nor a .proto file: %.200s", file, err.Error())
	}
	encode := func(message string) ([]byte, error) { return encodeAvro(parsed, message) }
	return &schema{encode: encode, main: registered{Schema: text}}, nil
}

// encodeAvro converts plain JSON, in which a union has no wrapper and takes the first type that fits.
func encodeAvro(schema avro.Schema, text string) ([]byte, error) {
	if !json.Valid([]byte(text)) {
		return nil, errors.New("it is not valid JSON")
	}
	var value any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil {
		return nil, err
	}
	w := avro.NewWriter(nil, 256)
	err := writeAvro(w, schema, value)
	return w.Buffer(), err
}

func writeAvro(w *avro.Writer, schema avro.Schema, value any) error {
	switch s := schema.(type) {
	case *avro.RefSchema:
		return writeAvro(w, s.Schema(), value)
	case *avro.UnionSchema:
		var errs []string
		for i, branch := range s.Types() {
			attempt := avro.NewWriter(nil, 64)
			if err := writeAvro(attempt, branch, value); err != nil {
				errs = append(errs, err.Error())
				continue
			}
			w.WriteLong(int64(i))
			_, err := w.Write(attempt.Buffer())
			return err
		}
		return fmt.Errorf("%.300s", strings.Join(errs, ", or "))
	case *avro.RecordSchema:
		if fields, is := value.(map[string]any); is {
			return writeRecord(w, s, fields)
		}
	case *avro.ArraySchema:
		if items, is := value.([]any); is {
			return writeBlock(w, len(items), func(i int) error { return writeAvro(w, s.Items(), items[i]) })
		}
	case *avro.MapSchema:
		if entries, is := value.(map[string]any); is {
			names := slices.Sorted(maps.Keys(entries))
			return writeBlock(w, len(names), func(i int) error {
				w.WriteString(names[i])
				return writeAvro(w, s.Values(), entries[names[i]])
			})
		}
	case *avro.EnumSchema:
		symbol, _ := value.(string)
		if !slices.Contains(s.Symbols(), symbol) {
			return fmt.Errorf("expected one of %q", s.Symbols())
		}
		w.WriteLong(int64(slices.Index(s.Symbols(), symbol)))
		return nil
	case *avro.FixedSchema:
		if raw, is := latin1(value); is && len(raw) == s.Size() {
			_, err := w.Write(raw)
			return err
		}
	default:
		if writePrimitive(w, schema.Type(), value) {
			return nil
		}
	}
	return fmt.Errorf("expected a value of the type %s", schema.Type())
}

func writeRecord(w *avro.Writer, s *avro.RecordSchema, given map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.ContainsFunc(s.Fields(), func(f *avro.Field) bool { return f.Name() == name }) {
			return fmt.Errorf("%s has no field %q", s.Name(), name)
		}
	}
	for _, f := range s.Fields() {
		value, isGiven := given[f.Name()]
		if !isGiven && !f.HasDefault() {
			return fmt.Errorf("the field %s is missing, and has no default", f.Name())
		}
		if !isGiven {
			value = asJSON(f.Default())
		}
		if err := writeAvro(w, f.Type(), value); err != nil {
			return fmt.Errorf("field %s: %w", f.Name(), err)
		}
	}
	return nil
}

// asJSON undoes the library's conversion of a default to Go's types.
func asJSON(value any) any {
	switch v := reflect.ValueOf(value); {
	case v.CanInt(), v.CanFloat():
		return json.Number(fmt.Sprint(value))
	case v.Kind() == reflect.Map:
		entries := map[string]any{}
		for name, entry := range v.Seq2() {
			entries[name.String()] = asJSON(entry.Interface())
		}
		return entries
	case v.Kind() == reflect.Struct: // That is its null.
		return nil
	case v.Kind() != reflect.Slice && v.Kind() != reflect.Array:
		return value
	case v.Type().Elem().Kind() == reflect.Uint8:
		var text []rune
		for _, b := range v.Seq2() {
			text = append(text, rune(b.Uint()))
		}
		return string(text)
	default:
		items := []any{}
		for _, item := range v.Seq2() {
			items = append(items, asJSON(item.Interface()))
		}
		return items
	}
}

// writeBlock writes the items of an array or a map, and the empty block that ends them.
func writeBlock(w *avro.Writer, n int, item func(i int) error) error {
	if n > 0 {
		w.WriteLong(int64(n))
	}
	for i := range n {
		if err := item(i); err != nil {
			return err
		}
	}
	w.WriteLong(0)
	return nil
}

// writePrimitive reports whether the value has the type. A logical type takes the value of its underlying one.
func writePrimitive(w *avro.Writer, kind avro.Type, value any) bool {
	number, _ := value.(json.Number)
	whole, notWhole := number.Int64()
	fraction, notNumber := number.Float64()
	text, isText := value.(string)
	flag, isFlag := value.(bool)
	raw, isRaw := latin1(value)
	switch {
	case kind == avro.Boolean && isFlag:
		w.WriteBool(flag)
	case kind == avro.Long && notWhole == nil, kind == avro.Int && notWhole == nil && math.MinInt32 <= whole && whole <= math.MaxInt32:
		w.WriteLong(whole)
	case kind == avro.Float && notNumber == nil:
		w.WriteFloat(float32(fraction))
	case kind == avro.Double && notNumber == nil:
		w.WriteDouble(fraction)
	case kind == avro.String && isText:
		w.WriteString(text)
	case kind == avro.Bytes && isRaw:
		w.WriteBytes(raw)
	default:
		return kind == avro.Null && value == nil
	}
	return true
}

// latin1 returns the bytes of a string with one character for each, as Avro writes them in JSON.
func latin1(value any) (raw []byte, is bool) {
	text, is := value.(string)
	for _, r := range text {
		raw, is = append(raw, byte(r)), is && r <= math.MaxUint8
	}
	return raw, is
}
