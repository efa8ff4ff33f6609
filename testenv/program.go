package testenv

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// ProgramSpec describes the program of [Env.RunProgram]. Set either Package or Command.
//
// These placeholders are replaced in the arguments, in Env and in the Config file. Each instance has its own values, and keeps
// them when it is restarted:
//
//	{port}, {port2}, ... a free port, up to {port9}
//	{scratch}            a directory that is removed at the end of the test, and that is empty except for the Config file
//	{config}             the path of the Config file, with its placeholders replaced
//	{instance}           a number that counts the programs of the test from 1
//
// Other words in braces stay as they are, unless they are keys of Values. Write \{port} to keep the text {port}.
type ProgramSpec struct {
	// Package is a Go main package: its import path, or its directory relative to the test, such as "../cmd/billing". It is
	// built once for each test binary, with the go.mod of the module that it belongs to.
	Package string
	// Tags are the build tags of Package. Empty means those of GOFLAGS.
	Tags []string
	// Command is any other program with its first arguments, such as {"python3", "billing.py"}. A name without a slash is
	// looked up in PATH, and a relative path begins at Dir. It has to be the service itself, or pass SIGTERM on to the service
	// and wait for it. A wrapper that does not, such as go run, ends the case as inconclusive.
	Command []string
	// Args are the program's arguments. They follow those of Command.
	Args []string
	// Env has the program's variables, as NAME=VALUE. A NAME alone passes on the variable of the test process. Apart from
	// these, the program gets only the variables that say where programs and libraries are, such as PATH and HOME.
	Env []string
	// Config is the path of the template of a configuration file, relative to the test, or empty. Each instance gets a copy
	// with the same name in {scratch}. The limit is 1 MiB.
	Config string
	// Values has further placeholders by their names, such as "brokers" for {brokers}. They are hidden like the values of Env.
	Values map[string]string
	// Dir is the working directory, or "{scratch}". Empty means the root of the module for a Package, and the test's
	// directory for a Command. The case then ends as inconclusive if that directory, or that of a script, has a
	// file .env or .env.local, whose settings could lead the test's messages to a real system.
	Dir string
}

// RunProgram starts a program as a process, and returns once it has started:
//
//	env := testenv.Begin(t)
//	kafka := env.StartKafka(testenv.KafkaSpec{})
//	billing := env.RunProgram(testenv.ProgramSpec{Package: "../cmd/billing", Args: []string{"-brokers", kafka.Addresses()[0]}})
//
// [Service.Redeploy] and the end of the test send SIGTERM to its first process, as Docker and Kubernetes do. A program that
// has not exited 30 s later fails the check service/closes, and is killed. All descendants end with the first process, even if
// the test binary is killed. On macOS, only those in its process group do.
//
// A program that exits before the first fault ends the case. One that exits later is started again, as its supervisor
// would do, after a pause that doubles from 1 s to 8 s. If five processes exit that were started after the latest fault,
// the check service/stays-up fails. That failure is reported in place of the next wait that does not succeed.
//
// A failure quotes the program's standard output and error, and the stacks of a Go or Java program that hangs. [Env.Log]
// returns that log by the program's file name, such as "billing". The values of variables and arguments are hidden in all
// output of the case, unless they are plainly no secrets.
//
// If the program cannot be built or started, the case ends as inconclusive. For several instances, call
// RunProgram for each.
func (e *Env) RunProgram(spec ProgramSpec) *Service {
	e.t.Helper()
	if e.c.Client.IsNone {
		e.environmentf(evidence.BadScenario, `RunProgram needs a client under test: replace NoClient with testenv.Program("NAME")`)
	}
	e.stopBeforeEarlierCleanups()
	if spec.Package == "" {
		e.judge.NoteCommand()
	}
	began := time.Now()
	built := e.record.Announce("the build of a program")
	template, err := program.Spec(spec).Prepare(e.Context(), func(progress string) {
		e.record.Note("the build of %s has taken %v: %s", spec.Package, poll.Since(began).Round(time.Second), progress)
		built()
		built = e.record.Announce("the build of a program (" + progress + ")")
	})
	built()
	e.endIfNotStarted(err)
	e.faults.Clock.Postpone(poll.Since(began))
	e.noteProgram(program.NameOf(template.Args))
	e.endIfNotStarted(e.record.ReportProgram(template.Args[0]))
	return e.deploy(program.Deployment{Template: &template})
}

func (e *Env) deploy(d program.Deployment) *Service {
	e.t.Helper()
	p, body, err := e.addProgram(d)
	e.endIfNotStarted(err)
	e.noteBrokers()
	runner := e.services.Start(e.scope, e.leases, e.record, e.judge, body)
	e.endIfNotStarted(p.AwaitStart(e.Context()))
	return &Service{runner: runner, program: p, env: e}
}

// addProgram returns a new instance of a program, with its own log, and the body that runs it.
func (e *Env) addProgram(d program.Deployment) (*program.Runner, service.Body, error) {
	note := func(format string, args ...any) { e.record.Timeline().Add("service", format, args...) }
	p, err := e.programs.Add(e.Context(), d, program.Events{Note: note, Fail: e.judge.NoteProgramExit})
	if err != nil {
		return nil, service.Body{}, err
	}
	e.Log(cmp.Or(d.LogName, p.Name)).follow(p.Log)
	e.judge.NoteProgram(p)
	another := func() (service.Body, error) {
		further := d
		further.Origin = p
		_, body, err := e.addProgram(further)
		return body, err
	}
	return p, service.Body{Run: p.Run, Kill: p.Kill, Another: another}, nil
}

func (e *Env) endIfNotStarted(err error) {
	e.t.Helper()
	if err != nil {
		e.environmentf(evidence.BadScenario, "RunProgram: %v", err)
	}
}

// noteBrokers tells the programs the present addresses of the brokers.
func (e *Env) noteBrokers() {
	if len(e.programs.All()) > 0 {
		e.programs.NoteBrokers(seq.Map(e.leases.Links(), (*link.Link).Address))
	}
}

// noteCalm tells the programs that they have to stay up, unless a fault is left that may stop a correct one.
func (e *Env) noteCalm() {
	if e.faults.AllowWork() {
		e.programs.NoteCalm()
	}
}

// Pause returns the fault of a frozen program, as in a long garbage collection or a suspended virtual machine. It sends
// SIGSTOP to all its processes, and takes effect once the system reports every thread as stopped. The program's connections
// stay open. Healing sends SIGCONT.
//
// If another service of the case is running when Pause is called, a numbered topic requires all messages even during the
// fault, so its RequireHandled waits for the takeover. On Kafka, that takes a session timeout. Afterward, the program may
// still handle the messages that it held.
//
// A function cannot be frozen, so for a service of [Env.RunService], the injection ends the case as inconclusive.
func (s *Service) Pause() Fault {
	f := Fault{Name: "the service is paused", ofClient: true, freezes: true}
	if s.program == nil {
		f.Apply = func(context.Context) error {
			return errors.New("only a program can be paused: use RunProgram in place of RunService, or cut off an instance of NewInstance")
		}
		f.Bites = f.Apply
		return f
	}
	f.Name = "the program " + s.program.Name + " is paused"
	paused := seq.Count(s.env.programs.All(), (*program.Runner).IsPaused)
	f.avoidable = s.env.services.Count()-paused > 1
	return f.with(s.program.Pause())
}
