package servicetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"al.essio.dev/pkg/shellescape"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/placeholders"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/report"
)

// run is one test of a claim. Its steps run on the test's goroutine.
type run struct {
	*spec
	t       testing.TB
	env     *testenv.Env
	scale   float64
	broker  broker
	names   names
	prefix  idPrefix
	history *history.History
	report  report.Reporter
	// shared has the values of the placeholders that are the same for all instances and messages.
	shared values
	// dir holds the service's directory and the test's files.
	dir string

	// instances has the first instance, and the second one once it has started.
	instances []*instance
	feed      *feed
	// output and deadLetters read what the service has written, and stored reads the input topics.
	output, deadLetters, stored reader
	// reading serializes reads of the output, since a probe may outlast its wait.
	reading sync.Mutex
	// outputErr is the first error in writing the file {output}. reading guards it.
	outputErr error
	// onlyState says that the output does not have the ID of each message, so that the verify command decides.
	onlyState bool
	// verifiesLoss says that the verify command fails for messages that the service has never got.
	verifiesLoss bool
	stdout       *collector
	callback     *callback
	// wirePrefix begins each message that has a schema. It is nil unless the service gets the registry's URL.
	wirePrefix []byte

	// limit is how long the service may take to resume in this claim.
	limit time.Duration
	// healed is when the latest fault was injected or healed. resumed says that the service has worked since then.
	healed  time.Time
	resumed bool
	// connections is how many were open after the warm-up.
	connections int
	signs       signs
	// excerpt is the part of the log that a failure shows. Empty means the log's end.
	excerpt string
	// listed has the accepted failures of the claim.
	listed []testenv.Combination
}

func newRun(t testing.TB, env *testenv.Env, s *spec, c claim) *run {
	t.Helper()
	set, _ := settings.FromEnvironment() // testenv.New has already validated the settings.
	r := &run{
		spec: s, t: t, env: env, scale: set.Scale, prefix: newIDPrefix(), limit: s.Recovery,
		listed: s.knownBad(c), signs: signs{written: map[history.ID]bool{}},
		history: history.New(history.Promises{Repeats: !s.ExactlyOnce, AnyOrder: !s.Ordered}),
	}
	// Reports name a message by its full ID, so that the user can search for it in the logs and in the output.
	r.report = report.Reporter{T: t, Env: env, History: r.history, RecordName: func(id history.ID) string { return r.prefix.id(int(id)) }}
	hooks.Of(env).Record.KeepHistory(r.history)
	r.chooseNames()
	r.startBroker(c)
	r.require("the topics are created", func(ctx context.Context) error { return r.broker.prepare(ctx, r.names) })
	// Only faults of the links can be active when a check fails, and the reference client bypasses the links.
	env.WitnessUnderFault("the reference client writes and reads", testenv.Independent(r.broker.witness))
	env.Note("message 1 has the ID %s", r.prefix.id(1))

	dir, remove, err := supervisor.TempDir("", "faultgate-service-")
	r.must(err)
	env.CloseAtEnd("the service's directory", remove)
	r.dir = dir
	r.must(os.Mkdir(filepath.Join(dir, "data"), 0o700))
	if s.out.shape == viaHTTP {
		r.callback, err = listenForCallbacks(env.Context(), r.prefix)
		r.must(err)
		env.CloseAtEnd("the server of the output", func() { _ = r.callback.server.Close() })
	}
	// The next claim uses the same fixed group, but may not know its name yet. It could then not evict the killed
	// member, and would have to wait for the session timeout.
	if !s.uses["group"] {
		env.CloseAtEnd("the service's group", func() {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			_ = r.broker.evict(ctx, r.names)
		})
	}
	r.shared = values{"group": r.names.group, "dir": filepath.Join(r.dir, "data")}
	if s.uses["registry"] {
		r.startRegistry()
	}
	r.stdout = &collector{prefix: r.prefix}
	for at, t := range r.topics() {
		r.shared[t.placeholder] = r.names.all()[at]
	}
	if r.callback != nil {
		r.shared["out"] = r.callback.url
	}
	first := r.newInstance()
	r.output = r.newOutput(first)
	r.stored = r.follow(r.names.inputs, keys, nil)
	r.deadLetters = r.follow(r.deadLetterTopics(), r.names.outPartitions, nil)
	r.feed = r.newFeed(first)
	// Cleanups run in reverse order, so this one records its counts before the Env writes its report.
	t.Cleanup(func() {
		restarts := 0
		for _, i := range r.instances {
			restarts += len(i.ExitsSince(time.Time{}))
		}
		env.RecordCount("restarts", restarts)
		env.RecordCount("messages", r.history.Len())
		r.reportLog()
	})
	return r
}

// must ends the test after an error that is not the service's.
func (r *run) must(err error) {
	r.t.Helper()
	if err != nil {
		r.report.Conclude(check.ReferenceWorks.Saying("the test does its part"), evidence.OfHarness(err))
		r.t.FailNow()
	}
}

func (r *run) startBroker(c claim) {
	switch {
	case r.Broker == "pulsar":
		r.broker = startPulsar(r.env, r.spec)
	case r.Broker == "rocketmq":
		r.broker = startRocketMQ(r.env, r.spec)
	case c.cluster == replicated:
		k := startKafka(r.env, r.spec, 3)
		r.broker = k
		if c.place != nil {
			c.place(k, r.names)
		}
	default:
		r.broker = startKafka(r.env, r.spec, 1)
	}
}

// newInstance prepares the next instance. The test's end kills it.
func (r *run) newInstance() *instance {
	r.t.Helper()
	number := len(r.instances) + 1
	i := &instance{dir: filepath.Join(r.dir, "instance-"+strconv.Itoa(number)), Log: &program.Log{Secrets: r.secrets}}
	r.must(os.Mkdir(i.dir, 0o700))
	v := values{"instance": strconv.Itoa(number), "config": filepath.Join(i.dir, "config", filepath.Base(r.Config))}
	maps.Copy(v, r.shared)
	maps.Copy(v, r.broker.addresses())
	for _, name := range ports {
		if r.uses[name] || slices.Contains(placeholdersIn(r.in.target, r.out.target, r.Verify), name) {
			port, err := freePort(r.env.Context())
			r.must(err)
			v[name] = port
		}
	}
	i.Command = supervisor.Command{Dir: r.Dir}
	switch r.in.shape {
	case viaHTTP:
		v["in"] = v.expand(r.in.target)
	case viaStdio:
		var err error
		i.Stdin, err = program.NewStdin(i.dir)
		r.must(err)
		i.Command.Stdin = i.Stdin.Path
	}
	switch r.out.shape {
	case viaFile:
		v["out"] = r.inDir(v.expand(r.out.target))
	case viaStdio:
		i.Stdout = func() io.Writer { return io.MultiWriter(r.stdout.lines(number-1), i.Log) }
	}
	i.values = v
	i.Execute = program.AsProcess(i.dir)
	if r.Image != "" {
		r.inContainer(i)
	}
	r.render(i)
	r.instances = append(r.instances, i)
	logName := strings.TrimSuffix("service-"+v["instance"], "-1")
	if dir := artifactDir(r.t); dir != "" {
		r.env.Go(func(ctx context.Context) { i.Log.Mirror(ctx, filepath.Join(dir, logName+".log")) })
	}
	r.env.CloseAtEnd("the service", func() {
		i.Kill()
		if i.Stdin != nil {
			i.Stdin.Close()
		}
		_, _ = io.WriteString(r.env.Log(logName), i.Log.String())
	})
	return i
}

// render fills in the command and writes the files of an instance, with the current credentials. The instance must not
// be running.
func (r *run) render(i *instance) {
	r.t.Helper()
	v, credentials := i.values, r.broker.credentials()
	for _, name := range r.securityPlaceholders() {
		v[name] = credentials[name]
		if slices.Contains(placeholders.InFiles, name) {
			v[name] = filepath.Join(i.dir, name+".pem")
			r.must(os.WriteFile(v[name], []byte(credentials[name]), 0o600))
		}
	}
	if r.Config != "" {
		mkdirErr := os.MkdirAll(filepath.Dir(v["config"]), 0o700)
		writeErr := os.WriteFile(v["config"], []byte(v.expand(r.config)), 0o600)
		r.must(errors.Join(mkdirErr, writeErr))
	}
	i.Command.Env = v.expandVariables(r.Env)
	i.Command.Args = slices.Concat(r.program, v.expandAll(r.args))
}

// These ports are below the ephemeral range, where an outgoing connection could take a port while the service restarts.
const firstPort, portCount = 20000, 12000

// portOffset makes concurrent test processes begin at different ports.
var portOffset = rand.Int64N(portCount)

var portsTried atomic.Int64

func freePort(ctx context.Context) (port string, err error) {
	for range 100 {
		port = strconv.FormatInt(firstPort+(portOffset+portsTried.Add(1))%portCount, 10)
		var l net.Listener
		if l, err = new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:"+port); err == nil {
			return port, l.Close()
		}
	}
	return "", fmt.Errorf("find a free port: %w", err)
}

func (r *run) newOutput(first *instance) reader {
	switch r.out.shape {
	case viaTopic:
		return r.follow(r.names.outputs, r.names.outPartitions, r.keepOutput())
	case nowhere:
		return new(collector).read
	case viaHTTP:
		return r.callback.read
	case viaStdio:
		return r.stdout.read
	case viaFile:
		var patterns []string
		for _, number := range []string{"1", "2"} {
			v := maps.Clone(first.values)
			v["instance"] = number
			patterns = append(patterns, r.inDir(v.expand(r.out.target)))
		}
		return readFiles(r.prefix, patterns)
	}
	return readCommand(r.prefix, r.shellCommand(r.out.target, first.values), r.dir, r.secrets)
}

// shellCommand returns a script of the user, which runs in the directory and with the variables of the service.
func (r *run) shellCommand(template string, v values) supervisor.Command {
	script := expand(template, func(name string) string { return shellescape.Quote(v[name]) })
	return supervisor.Command{Args: []string{"/bin/sh", "-c", script}, Dir: r.Dir, Env: r.instances[0].Command.Env}
}

func (r *run) newFeed(first *instance) *feed {
	f := &feed{callers: r.callers(), batch: 1, history: r.history}
	f.message = func(id history.ID, caller int) message {
		first.marks.mark(first.Log, id)
		return r.newMessage(id, caller)
	}
	switch r.in.shape {
	case viaTopic:
		f.batch = maxBurst
		f.input = func(ctx context.Context, caller int, messages []message) error {
			return appendTo(ctx, r.broker, r.names.inputs[caller/keys], caller%keys, messages)
		}
	case viaHTTP:
		client := newHTTPClient()
		r.env.CloseAtEnd("the HTTP client", client.CloseIdleConnections)
		f.input = postTo(first.values["in"], client, r.secrets)
	default:
		f.input = func(_ context.Context, _ int, messages []message) error {
			return first.Stdin.WriteLine(messages[0].value)
		}
	}
	return f
}

// roundTrip stores a message in a topic of one partition, and reads it.
func roundTrip(ctx context.Context, env *testenv.Env, b broker, topic string) error {
	prefix := newIDPrefix()
	if err := appendTo(ctx, b, topic, 0, []message{{value: []byte(prefix.id(1))}}); err != nil {
		return err
	}
	for read := following(env, b, topic, 1, scanner{prefix: prefix}); ; poll.Sleep(ctx, pollInterval) {
		if seen, err := read(ctx); err != nil || len(seen.list) > 0 {
			return cmp.Or(err, ctx.Err())
		}
	}
}
