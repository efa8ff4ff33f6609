package testenv

import (
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"

	"golang.org/x/mod/module"
)

// Client names a client library through one of its functions, so that its
// version is the one that the test was built with.
type Client struct {
	// Module is the module path. For a wrapper it is the wrapper's, or the path of its package in one's own
	// module: faultgate knows which client that is built on.
	Module string
	// Symbol is any function of the module, or a value of one of its types that has methods.
	Symbol any

	none bool
}

// NoClient is for a test that speaks the broker's protocol itself: what does not hold is
// the broker's fault.
var NoClient = Client{none: true}

// unversioned is the version of a client that does not come from the module cache.
const unversioned = "unversioned"

var inModuleCache = regexp.MustCompile(`@(v[^/]+)/`)

// Version returns the client's version as its source path in the module cache
// shows it: a test binary carries no list of its modules. A client that comes
// from elsewhere (a replace directive, a vendor directory) is "unversioned"; no client has none.
func (c Client) Version() string {
	if c.none {
		return ""
	}
	entry := function(reflect.ValueOf(c.Symbol))
	f := runtime.FuncForPC(entry)
	if f == nil {
		return unversioned
	}
	file, _ := f.FileLine(entry)
	if m := inModuleCache.FindStringSubmatch(filepath.ToSlash(file)); m != nil {
		if version, err := module.UnescapeVersion(m[1]); err == nil {
			return version
		}
		return m[1]
	}
	return unversioned
}

// function returns the entry of a function, or of the first method of a value's type; zero if
// there is neither.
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
