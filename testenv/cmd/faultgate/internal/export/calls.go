package export

import (
	"bytes"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/adapters"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// callFiles returns the files with the client's calls in the folder's case, by their paths in the repository: the
// file of an incident's case, or else the library's adapter. It returns the case's directory if it finds neither.
func (f *Folder) callFiles(origin Origin) []string {
	name, dir := f.shownBy.Name, strings.TrimPrefix(f.shownBy.Package, Module+"/")
	if isOfSuite := strings.Count(name, "/") > 1; isOfSuite {
		inEpisodes := strings.Contains(name, "/"+sweep.Explore+"/") || schedule.IsNamed(path.Base(name))
		if files, err := adapters.Paths(f.shownBy.Client, inEpisodes); err == nil {
			return files
		}
		return []string{dir}
	}
	sources := sourcesIn(origin, dir)
	for _, literal := range []string{name, path.Base(name)} {
		for _, file := range slices.Sorted(maps.Keys(sources)) {
			if bytes.Contains(sources[file], []byte(strconv.Quote(literal))) {
				return []string{path.Join(dir, file)}
			}
		}
	}
	return []string{dir}
}

// sourcesIn returns the readable test files of a directory, by name. A published module lacks testenv/clients.
func sourcesIn(origin Origin, dir string) map[string][]byte {
	if embedded := adapters.Directory(strings.TrimPrefix(dir, "testenv/")); len(embedded) > 0 {
		return embedded
	}
	sources, root := map[string][]byte{}, os.DirFS(origin.Dir)
	files, _ := fs.Glob(root, dir+"/*_test.go")
	for _, file := range files {
		sources[path.Base(file)], _ = fs.ReadFile(root, file)
	}
	return sources
}
