package pins

import (
	"cmp"
	"maps"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	pulsar   = "github.com/apache/pulsar-client-go"
	rocketmq = "github.com/apache/rocketmq-clients/golang/v5"
	grpc     = "google.golang.org/grpc"
)

// requires returns the directives for modules, each given as "PATH VERSION".
func requires(modules ...string) string { return ";require " + strings.Join(modules, ";require ") }

func TestCaseInTheServicesModuleFailsIfBrokerfaultHasRaisedItsClient(t *testing.T) {
	const (
		raised  = "have raised " + franz + " from v1.20.6 to v1.22.4"
		noGit   = "warning: the test is built with " + franz + " v1.22.4 and " + kmsg + " v1.15.2, "
		replace = ";replace " + franz
	)
	ours := map[string]Source{}
	harness := "module " + Harness
	for module, version := range map[string]string{
		franz: "v1.22.4", kmsg: "v1.15.2", kadm: "v1.20.0", pulsar: "v0.21.0", rocketmq: "v5.1.4", grpc: "v1.72.0",
	} {
		ours[module], harness = Source{Version: version}, harness+requires(module+" "+version)
	}
	current := "module orders" + requires(franz+" v1.22.4", kmsg+" v1.15.2")
	for name, tt := range map[string]struct {
		// committed is the last commit, and changed is what differs in the working tree.
		committed, changed files
		// dir is the directory of the service's module, and git is a command to run after the commit.
		dir, git string
		// build is the test's build. It defaults to franz-go at brokerfault's versions.
		build        Build
		chosen, want string
	}{
		"raised":               {committed: files{"go.mod": orders}, want: raised + ", and " + kmsg + " from v1.12.0 to v1.15.2."},
		"remedy: tests module": {committed: files{"go.mod": orders}, want: "faultgate new -client franz-go "},
		"remedy: upgrade": {
			committed: files{"go.mod": orders}, want: "go get " + franz + "@v1.22.4 " + kmsg + "@v1.15.2 and commit",
		},
		"upgrade committed":     {committed: files{"go.mod": current}},
		"upgrade only staged":   {committed: files{"go.mod": orders}, git: "add .", want: raised},
		"downgraded":            {committed: files{"go.mod": current + requires(franz+" v1.23.0")}},
		"client is new":         {committed: files{"go.mod": "module orders" + requires(sarama+" v1.45.0")}},
		"indirect":              {committed: files{"go.mod": strings.Replace(orders, "v1.20.6", "v1.20.6 // indirect", 1)}, want: raised},
		"subdirectory":          {committed: files{"a/b/go.mod": orders, "go.mod": current}, dir: "a/b", want: raised},
		"shallow clone":         {committed: files{"go.mod": orders}, git: "fetch --quiet --depth=1 --update-shallow . HEAD", want: raised},
		"vendored":              {committed: files{"go.mod": orders, "vendor/modules.txt": ""}, want: raised},
		"no repository":         {want: noGit},
		"no commit":             {committed: files{"go.mod": orders}, git: "checkout --quiet --orphan new", want: noGit},
		"untracked":             {committed: files{"go.mod": orders}, dir: "a", want: "(git finds no committed go.mod)"},
		"before Go 1.17":        {committed: files{"go.mod": "module orders;go 1.16" + requires("a.org/bus v1.0.0")}, want: noGit},
		"harness is missing":    {committed: files{"go.mod": orders}, changed: files{"go.mod": current}, want: noGit},
		"chosen":                {committed: files{"go.mod": orders}, chosen: franz},
		"carrier chosen":        {committed: files{"go.mod": orders}, chosen: kmsg, want: raised + ". "},
		"another one is chosen": {committed: files{"go.mod": orders}, chosen: sarama, want: raised},
		"was replaced by ours": {committed: files{
			"go.mod": orders + requires(kmsg+" v1.15.2") + replace + " => " + franz + " v1.22.4",
		}},
		"fork no longer applies": {
			committed: files{"go.mod": orders + replace + " v1.20.6 => a.org/fork v1.20.9"}, want: " from a.org/fork@v1.20.9 to v1.22.4",
		},
		"replaced": {
			committed: files{"go.mod": orders}, build: Build{Replaced: map[string]string{franz: "v1.22.4", kmsg: "v1.15.2"}},
		},
		"only the client is replaced": {
			committed: files{"go.mod": orders}, build: Build{Replaced: map[string]string{franz: "v1.22.4"}}, want: "have raised " + kmsg,
		},
		"raised beyond ours": {
			committed: files{"go.mod": orders},
			build:     Build{Sources: map[string]Source{franz: {Version: "v1.23.0"}, kmsg: {Version: "v1.16.0"}}},
		},
		"beyond ours without git": {build: Build{Sources: map[string]Source{franz: {Version: "v1.23.0"}}}},
		"library that we do not require": {
			committed: files{"go.mod": orders + requires(sarama+" v1.45.0")},
			build:     Build{Clients: []string{sarama}, Sources: map[string]Source{sarama: {Version: "v1.62.0"}, franz: ours[franz]}},
		},
		"wrapper":         {committed: files{"go.mod": orders}, build: Build{Clients: []string{"orders", franz}}, want: raised},
		"no client named": {committed: files{"go.mod": orders}, build: Build{Clients: []string{""}}, want: raised},
		"part": {
			committed: files{"go.mod": current + requires(kadm+" v1.17.1")}, build: Build{Sources: ours},
			want: "raised " + kadm + " from v1.17.1",
		},
		"pulsar": {
			committed: files{"go.mod": orders + requires(pulsar+" v0.18.0")}, build: Build{Clients: []string{pulsar}, Sources: ours},
			want: "have raised " + pulsar + " from v0.18.0 to v0.21.0. ",
		},
		"carrier of rocketmq": {
			committed: files{"go.mod": orders + requires(rocketmq+" v5.1.4", grpc+" v1.48.0")},
			build:     Build{Clients: []string{rocketmq}, Sources: ours}, want: "have raised " + grpc + " from v1.48.0 to v1.72.0. ",
		},
		"workspace ships it": {
			committed: files{"go.mod": orders, "go.work": "use .;use ./a", "a/go.mod": strings.Replace(current, "orders", "a", 1)},
		},
		"brokerfault in the workspace": {
			committed: files{"go.mod": orders, "go.work": "use .;use ../harness"}, changed: files{"go.mod": orders}, want: raised,
		},
	} {
		t.Run(name, func(t *testing.T) {
			all := files{"harness/go.mod": harness}
			for path, text := range tt.committed {
				all["service/"+path] = text
			}
			root := all.write(t)
			service := filepath.Join(root, "service")
			git := func(commands ...string) {
				for _, command := range commands {
					args := strings.Fields(command)
					out, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", service}, args...)...).CombinedOutput()
					require.NoError(t, err, "%s", out)
				}
			}
			if tt.committed != nil {
				git("init --quiet", "add .", "commit --quiet -m service")
			}
			imported := current + requires(Harness+" v0.0.0") + ";replace " + Harness + " => " +
				strconv.Quote(filepath.Join(root, "harness"))
			changed := files{filepath.Join(tt.dir, "go.mod"): imported}
			maps.Copy(changed, tt.changed)
			changed.writeIn(t, service)
			if tt.git != "" {
				git(tt.git)
			}
			t.Setenv("GIT_DIR", filepath.Join(service, ".git")) // as in a hook
			b := tt.build
			if b.Clients == nil {
				b.Clients = []string{franz}
			}
			if b.Sources == nil {
				b.Sources = map[string]Source{franz: ours[franz], kmsg: ours[kmsg]}
			}

			m, err := Load(filepath.Join(service, tt.dir))
			require.NoError(t, err)
			warning, err := m.Baseline(t.Context()).Check(b, strings.Fields(tt.chosen))
			got := "passes"
			if err != nil {
				got = strings.Join(strings.Fields(err.Error()), " ")
			} else if warning != "" {
				got = "warning: " + warning
			}
			require.Contains(t, got, cmp.Or(tt.want, "passes"))
		})
	}
}
