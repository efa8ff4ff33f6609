package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/htmlreport"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/progress"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/servicerun"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
	"github.com/brokerfault/brokerfault/testenv/servicetest"
)

type serviceCommand struct {
	options
	service                  servicetest.Service
	broker, base, baseBroker string
	parallel                 int
	display                  *progress.Display
}

func newService() *cobra.Command {
	var s serviceCommand
	c := &cobra.Command{
		Use:   "service --broker NAME[=VERSION] --in INPUT --out OUTPUT [flags] -- PROGRAM [ARGUMENT...]",
		Short: "test a program as it is deployed, in any language",
		Long: "service starts a broker and the program, feeds it numbered messages during faults of both, and checks\n" +
			"that every accepted message reaches the output. It needs neither a go.mod nor Go.\n\n" +
			"Arguments, --env, --config, --in and --out may have placeholders: {brokers}, {in}, {out}, {group},\n" +
			"{port} to {port9}, {dir}, {instance}, {config}, and RocketMQ's {nameserver}.\n" +
			"If the program gets no {in}, {out} or {group}, that name is fixed and the claims run one at a time.\n\n" +
			"It exits with 0 if all claims hold, 1 if one fails, and 3 if the service does not work before any fault.\n" +
			"With --base or --base-broker, 0 allows the change and 1 blocks it.",
		Example: "  faultgate service -broker kafka=3.9.2 -in orders -out billed -group billing \\\n" +
			"    -env 'KAFKA_BROKERS={brokers}' -env 'IN_TOPIC={in}' -env 'OUT_TOPIC={out}' -env 'GROUP={group}' -- ./forward",
		RunE: s.run,
	}
	s.addJSON(c)
	s.addFiles(c)
	f, v := c.Flags(), &s.service
	f.StringVar(&s.broker, "broker", "", "kafka, pulsar or rocketmq, optionally with =VERSION; an image can stand for a version")
	f.StringVar(&v.In, "in", "", "the input: a topic, stdin, or a URL such as http://127.0.0.1:{port}/orders")
	f.StringVar(&v.Out, "out", "", "the output: a topic, stdout, file:PATH, http for requests to {out}, or command:SCRIPT that prints what is stored")
	f.StringVar(&v.Group, "group", "", "the consumer group or subscription")
	f.StringArrayVar(&v.Env, "env", nil, "a variable of the program: NAME=VALUE; reports and logs never show the value")
	f.StringVar(&v.Config, "config", "", "the template of a configuration file, which the program gets as {config}")
	f.StringVar(&v.Message, "message", `{"id":"{id}"}`, "the template of a message, with {id} and optionally {key}")
	f.BoolVar(&v.ExactlyOnce, "exactly-once", false, "the service promises that no message is in the output twice")
	f.BoolVar(&v.Ordered, "ordered", false, "the service promises to keep the order of each key")
	f.DurationVar(&v.Recovery, "recovery", 90*time.Second, "how long the service may take to resume, and a message to reach the output")
	f.DurationVar(&v.Grace, "grace", 30*time.Second, "how long the service may take to exit after SIGTERM")
	f.StringSliceVar(&v.Claims, "claim", nil, "only these claims, such as sigkill,leader-killed")
	f.StringVar(&s.base, "base", "", "compare with the build before a change: a program that gets the same arguments, or a command split at spaces")
	f.StringVar(&s.baseBroker, "base-broker", "", "compare with the broker before an upgrade: NAME=VERSION")
	f.IntVar(&s.parallel, "parallel", 0, "how many claims run concurrently; the default is four for each CPU")
	f.StringVar(&s.runtime, "runtime", "", "where brokers run: auto, container or process (BROKERFAULT_BACKEND)")
	f.StringVar(&s.artifacts, "artifacts", "", "keep the service's log and other evidence in this directory")
	return c
}

func (s *serviceCommand) run(c *cobra.Command, command []string) error {
	switch {
	case c.ArgsLenAtDash() != 0 || len(command) == 0:
		return errors.New("service takes flags, then --, then the program with its arguments")
	case s.broker == "" || s.service.In == "" || s.service.Out == "":
		return errors.New("--broker, --in and --out are needed; faultgate service --help has an example")
	case c.Flags().Changed("parallel") && s.parallel < 1:
		return fmt.Errorf("--parallel %d: it takes a number from 1 on", s.parallel)
	case s.service.Recovery <= 0 || s.service.Grace <= 0:
		return errors.New("--recovery and --grace take a positive duration, such as 45s")
	}
	s.display = progress.New(c.ErrOrStderr(), func() int { return terminalWidth(c.ErrOrStderr()) })
	head, err := s.newRun(c, "--broker", s.broker, command)
	if err != nil {
		return err
	}
	if err := s.check(); err != nil {
		return err
	}
	if s.base != "" || s.baseBroker != "" {
		return s.compare(c, head)
	}
	began := time.Now()
	report := s.report(c.Context(), head)
	report.Origins = []gate.Origin{originOf(c, nil, began, version())}
	report.Origins[0].Command = s.replayLine(c, s.broker, s.service.Claims, command)
	return s.print(c, ofReport(report), report.ExitCode())
}

// newRun returns the run of a command on a broker, or what is wrong with them.
func (s *serviceCommand) newRun(c *cobra.Command, flag, broker string, command []string) (run servicerun.Run, err error) {
	run = servicerun.Run{
		Service: s.service, Parallel: s.parallel, Artifacts: s.artifacts, Finished: s.display.Report,
		Command: s.replayLine(c, broker, []string{evidence.ClaimInCommand}, command),
	}
	name, release, chosen := strings.Cut(broker, "=")
	run.Service.Broker, run.Service.Command = name, command
	if _, _, err := run.Service.Plan(); err != nil {
		return run, err
	}
	if run.Env, err = s.testVariables(); err != nil {
		return run, err
	}
	if chosen {
		if release == "" || strings.Contains(release, ",") {
			return run, fmt.Errorf("%s %q: it takes one version", flag, broker)
		}
		run.Env = append(run.Env, suite.Set{Brokers: []suite.Broker{{Name: name, Version: release}}}.Settings()...)
	}
	_, err = settings.Parse(append(os.Environ(), run.Env...))
	return run, err
}

// report runs the claims once.
func (s *serviceCommand) report(ctx context.Context, run servicerun.Run) *gate.Report {
	claims, fixed, _ := run.Service.Plan() // newRun has checked it
	note := "test " + servicetest.NameOf(run.Service.Command)
	if fixed != "" && len(claims) > 1 {
		note += ", one claim at a time because " + fixed + " is fixed"
	}
	_, _ = fmt.Fprintln(s.display, escape.Terminal(note))
	end := s.display.Begin(len(claims))
	report := run.Report(ctx)
	if end(); len(report.Cells) < len(claims) && !report.Interrupted {
		_, _ = fmt.Fprintf(s.display, "%d claims were not started\n", len(claims)-len(report.Cells))
	}
	return report
}

// compare runs both sides, and repeats the claims that differ until the gate can decide.
func (s *serviceCommand) compare(c *cobra.Command, head servicerun.Run) error {
	command := slices.Clone(head.Service.Command)
	if _, err := os.Stat(s.base); err == nil || len(strings.Fields(s.base)) == 1 {
		command[0] = s.base
	} else if s.base != "" {
		command = strings.Fields(s.base)
	}
	baseBroker := cmp.Or(s.baseBroker, s.broker)
	if name, _, _ := strings.Cut(baseBroker, "="); name != head.Service.Broker {
		return fmt.Errorf("--base-broker %q: it takes another version of %s", baseBroker, head.Service.Broker)
	}
	if baseBroker == s.broker && slices.Equal(command, head.Service.Command) {
		return errors.New("base and head have the same command and the same broker: nothing changes")
	}
	base, err := s.newRun(c, "--base-broker", baseBroker, command)
	if err != nil {
		return fmt.Errorf("the base: %w", err)
	}
	name := func(run servicerun.Run, broker string) string {
		if s.baseBroker == "" {
			return shellescape.QuoteCommand(run.Service.Command[:differsUpTo(command, head.Service.Command, len(run.Service.Command))])
		}
		return run.Service.Command[0] + " on " + broker
	}
	baseName, headName := s.service.Redact(name(base, baseBroker)), s.service.Redact(name(head, s.broker))
	// The gate pairs the cases by name.
	head.Service.Name = servicetest.NameOf(head.Service.Command)
	base.Service.Name = head.Service.Name

	const maxRounds = 5
	before, after := gate.NewReport(), gate.NewReport()
	var result *gate.Comparison
	for range maxRounds {
		for _, side := range []struct {
			run  servicerun.Run
			name string
			into *gate.Report
		}{{head, headName, after}, {base, baseName, before}} {
			side.run.Env = append(slices.Clone(side.run.Env), evidence.KeepGoing+"=1")
			report := s.report(c.Context(), side.run)
			for i := range report.Cells {
				report.Cells[i].With = side.name
			}
			side.into.Add(report)
		}
		result = gate.Compare(baseName, headName, before, after)
		var claims []string
		for _, name := range result.Unsettled() {
			claims = append(claims, strings.Split(name, "/")[1])
		}
		if len(claims) == 0 {
			break
		}
		_, _ = fmt.Fprintln(s.display, "repeat the claims whose results differ")
		base.Service.Claims, head.Service.Claims = claims, claims
	}
	before.Add(after)
	return s.print(c, shown{
		result: compared{Decision: result.Decision(), Comparison: result}, text: render.ComparisonText(result), junit: junitOf(result),
		markdown: func() string { return render.ComparisonMarkdown(result) },
		page:     &htmlreport.Page{Title: result.Title(), Code: result.ExitCode(), Lead: result.Closing(), Comparison: result, Report: before},
	}, result.ExitCode())
}

// differsUpTo returns how many words tell two commands apart, and at most limit.
func differsUpTo(a, b []string, limit int) int {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return min(n+1, limit)
}
