package main

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

const (
	rootGoMod = `module root
go 1.27.0
require (
	github.com/apache/pulsar-client-go v0.21.0
	github.com/apache/rocketmq-clients/golang/v5 v5.1.4
	github.com/klauspost/compress v1.20.5
	github.com/twmb/franz-go v1.22.4
	github.com/twmb/franz-go/pkg/kmsg v1.15.2
)
`
	clientsGoMod = rootGoMod + `require github.com/IBM/sarama v1.62.0
require github.com/segmentio/kafka-go v0.4.51
require github.com/confluentinc/confluent-kafka-go/v2 v2.15.1
require github.com/apache/rocketmq-client-go/v2 v2.1.2
require golang.org/x/net v0.63.0 // indirect
`
)

var repository = fstest.MapFS{
	"go.mod": {Data: []byte(rootGoMod)}, "testenv/clients/go.mod": {Data: []byte(clientsGoMod)},
	"kafkatxn/a_test.go": {}, "kafkatxn/b_test.go": {}, "cases/rocketmqnew/a_test.go": {}, "docs/kafkaorders/a_test.go": {},
	"testenv/kafkatest/a_test.go": {}, "testenv/kafka_test.go": {}, "testenv/servicetest/a_test.go": {},
	"testenv/clients/kafkaclients/a_test.go": {}, "testenv/clients/attached/a_test.go": {},
}

func (p plan) String() string {
	words := []string{p.Checks}
	for _, c := range p.Cases {
		words = append(words, c.Flag)
	}
	for _, g := range p.Gates {
		words = append(words, g.Directory+":"+g.Client)
	}
	return strings.ReplaceAll(strings.Join(words, " "), clientsDir+":", "clients:")
}

func TestChangeGetsTheJobsThatItNeeds(t *testing.T) {
	const (
		internal     = "testenv/cmd/faultgate/internal/"
		bothModules  = "go.mod go.sum testenv/clients/go.mod testenv/clients/go.sum"
		nestedGates  = " clients:sarama clients:kafka-go clients:confluent-kafka-go clients:rocketmq-client-go"
		allGates     = " .:pulsar-client-go .:rocketmq-clients .:franz-go" + nestedGates
		casesOfFranz = " -client=github.com/twmb/franz-go=v1.22.5"
	)
	packages, err := packagesOfCases(repository)
	require.NoError(t, err)
	for _, tt := range []struct{ name, files, from, to, want string }{
		{name: "nothing", want: "static"},
		{name: "documents", files: "README.md docs/reference/gate.md docs/report.png", want: "static"},
		{
			name: "case with a known bug", want: "static -packages=./kafkatxn",
			files: "kafkatxn/a_test.go kafkatxn/testdata/x README.md " +
				"testenv/testdata/trackrecord.json testenv/internal/verdict/findings/cases.json " +
				"testenv/internal/verdict/findings/reproduced/kafka.yaml",
		},
		{name: "new package", files: "cases/rocketmqnew/doc.go", want: "static -packages=./cases/rocketmqnew"},
		{name: "deleted package", files: "pulsargone/a_test.go", want: "static"},
		{name: "example", files: "docs/kafkaorders/a_test.go", want: "static -packages=./docs/kafkaorders"},
		{
			name: "case of another client", files: "testenv/clients/kafkaclients/a_test.go " + internal + "modules/adapters/sources.txtar",
			want: "static -packages=./testenv/clients/kafkaclients",
		},
		{name: "adapter", files: "testenv/kafkatest/franz_test.go", want: "static -packages=./testenv/kafkatest"},
		{name: "suite", files: "testenv/kafkatest/claims.go", want: "all"},
		{name: "test of a suite", files: "testenv/kafkatest/faulty_test.go", want: "all"},
		{name: "harness", files: "testenv/kafka_faults.go", want: "all"},
		{name: "broker of the harness", files: "testenv/internal/broker/kafka/cluster.go", want: "all"},
		{name: "code of the findings", files: "testenv/internal/verdict/findings/load.go", want: "all"},
		{name: "attached brokers", files: "testenv/clients/attached/a_test.go", want: "all"},
		{name: "workflow", files: ".github/workflows/ci.yml", want: "all"},
		{name: "unknown file", files: "kafka.go", want: "all"},
		{name: "go.mod of a test", files: "testenv/testdata/go.mod", want: "all"},
		{name: "modules of the checks", files: ".ci/browser/go.mod .ci/typecheck/go.sum", want: "static"},
		{name: "client of the root", files: bothModules, from: "v1.22.4", to: "v1.22.5", want: "static" + casesOfFranz + " .:franz-go"},
		{
			name: "part of a client", files: bothModules, from: "v1.15.2", to: "v1.15.3",
			want: "static -client=github.com/twmb/franz-go=v1.22.4 .:franz-go",
		},
		{
			name: "client of the other module", files: "testenv/clients/go.mod", from: "v0.4.51", to: "v0.4.52",
			want: "static -client=github.com/segmentio/kafka-go=v0.4.52 clients:kafka-go",
		},
		{name: "other module", files: bothModules, from: "v1.20.5", to: "v1.21.0", want: "quick" + allGates},
		{name: "indirect module", files: "testenv/clients/go.mod", from: "v0.63.0", to: "v0.65.0", want: "static" + nestedGates},
		{name: "replacement", files: bothModules, from: "go 1.27.0", to: "go 1.27.0\nreplace a.org/b => ./b", want: "quick" + allGates},
		{name: "comment", files: "testenv/clients/go.mod", from: " // indirect", want: "static"},
		{name: "harness and other module", files: "testenv/env.go go.mod", from: "v1.20.5", to: "v1.21.0", want: "all" + allGates},
	} {
		c := change{files: strings.Fields(tt.files), gomods: map[string]gomods{
			rootDir:    {rootGoMod, strings.Replace(rootGoMod, tt.from, tt.to, 1)},
			clientsDir: {clientsGoMod, strings.Replace(clientsGoMod, tt.from, tt.to, 1)},
		}}
		p, err := c.plan(packages)
		require.NoError(t, err, tt.name)
		assert.Equal(t, tt.want, p.String(), tt.name)
		for _, g := range p.Gates {
			for _, lib := range library.All {
				assert.Equal(t, nameOf(lib) != g.Client, strings.Contains(g.Ignore+",", lib.Module+","), "%s: %s", tt.name, lib.Module)
			}
		}
	}
}

func TestOutputsFollowTheCommitsAndThePackages(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.CopyFS(".", repository))
	shell := func(script string) {
		cmd := exec.CommandContext(t.Context(), "sh", "-ec",
			`commit() { git add -A; git -c user.name=t -c user.email=t@example.com -c commit.gpgsign=false commit -qm t; }; `+script)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	outputs := func(argument string) string {
		var out bytes.Buffer
		require.NoError(t, run(t.Context(), &out, []string{argument}))
		return out.String()
	}
	shell("git init -q; echo package testenv > testenv/env.go; commit; echo new > 'kafkatxn/ä b_test.go'; commit")
	assert.Equal(t, `cases=[{"name":"kafkatxn","flag":"-packages=./kafkatxn"}]`+"\nchecks=static\ngates=[]\n", outputs("HEAD^1"))
	shell("git mv testenv/env.go kafkatxn; commit")
	assert.Contains(t, outputs("HEAD^1"), "checks=all\n", "a file has left the harness")
	shell("sed s/v0.4.51/v0.4.52/ testenv/clients/go.mod > new; mv new testenv/clients/go.mod; commit")
	assert.Contains(t, outputs("HEAD^1"), `gates=[{"client":"kafka-go","directory":"testenv/clients","ignore":"github.com/twmb/`)
	assert.Equal(t, "cases=[]\nchecks=all\ngates=[]\n", outputs(""))
	require.Error(t, run(t.Context(), &bytes.Buffer{}, []string{"no-such-commit"}))

	nightly := outputs("-nightly")
	assert.Contains(t, nightly, `{"name":"kafkatxn","runtime":"process","module":".","package":"./kafkatxn","flags":""}`)
	assert.Contains(t, nightly, `{"name":"rocketmqnew","runtime":"container"`)
	assert.Equal(t, 8, strings.Count(nightly, `"name"`), "kafkatxn, kafkatest, kafkaclients and rocketmqnew in both runtimes")
}
