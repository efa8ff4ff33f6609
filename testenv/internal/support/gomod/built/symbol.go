package built

import (
	"net/url"
	"reflect"
	"runtime"
	"strings"
)

// locate returns the package and source file of a function, or of the first method of a value's type.
// Both are empty for anything else.
func locate(symbol any) (pkg, file string) {
	entry := function(reflect.ValueOf(symbol))
	f := runtime.FuncForPC(entry)
	if f == nil {
		return "", ""
	}
	file, _ = f.FileLine(entry)
	return PackageOf(f.Name()), file
}

// PackageOf returns the import path in a function's name. The linker escapes the dots in its last element, as in
// "example.com/bus%2ev2.(*Bus).Send".
func PackageOf(function string) string {
	slash := strings.LastIndex(function, "/") + 1
	last, _, _ := strings.Cut(function[slash:], ".")
	pkg, _ := url.PathUnescape(function[:slash] + last)
	return pkg
}

// function returns the entry address of a function, or of the first method of a value's type. It returns zero if there
// is neither.
func function(v reflect.Value) uintptr {
	if !v.IsValid() {
		return 0
	}
	if v.Kind() == reflect.Func {
		return v.Pointer()
	}
	t := v.Type()
	if t.Kind() != reflect.Pointer {
		t = reflect.PointerTo(t)
	}
	if t.NumMethod() == 0 {
		return 0
	}
	return t.Method(0).Func.Pointer()
}
