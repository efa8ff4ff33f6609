package servicetest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/deployed"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

const verifyInterval = time.Second

// verifyPlaceholders returns the names of the files that only the verify command gets.
func (s *spec) verifyPlaceholders() []string {
	if s.out.shape == viaTopic {
		return []string{"accepted", "uncertain", "output"}
	}
	return []string{"accepted", "uncertain"}
}

func (r *run) verifyFile(placeholder string) string {
	return filepath.Join(r.dir, placeholder+".jsonl")
}

// sentLine is a line of the file {accepted} or {uncertain}.
type sentLine struct {
	ID    string `json:"id"`
	Key   string `json:"key"`
	Topic string `json:"topic,omitempty"`
	Value string `json:"value"`
}

type outputLine struct {
	Topic  string `json:"topic"`
	Key    string `json:"key"`
	Value  string `json:"value"`
	Base64 []byte `json:"value_base64"`
}

// keepOutput returns the function that appends a record of the output to {output}, or nil if nothing reads that file.
func (r *run) keepOutput() func(topic string, record store.Record) {
	r.t.Helper()
	if !slices.Contains(placeholdersIn(r.Verify), "output") {
		return nil
	}
	file, err := os.Create(r.verifyFile("output"))
	r.must(err)
	r.env.CloseAtEnd("the copy of the output", func() { _ = file.Close() })
	lines := json.NewEncoder(file)
	return func(topic string, record store.Record) {
		line := outputLine{Topic: topic, Key: record.Key, Value: record.Value}
		if !record.IsNull {
			line.Base64 = []byte(record.Value)
		}
		r.output.copyErr = cmp.Or(r.output.copyErr, lines.Encode(line))
	}
}

func (r *run) sentLine(in *input, id history.ID, key int) sentLine {
	v := r.messageValues(in.base+int(id), key)
	return sentLine{ID: v["id"], Key: v["key"], Topic: in.name, Value: v.expand(r.Message)}
}

// sent returns the messages that the service must have handled, and those that it may have. With an input topic nothing
// is uncertain: the service gets what is stored, whatever the send returned.
func (r *run) sent(ctx context.Context) (accepted, uncertain []sentLine, err error) {
	for _, in := range r.inputs {
		stored, err := in.Read(ctx)
		if err != nil {
			return nil, nil, fmt.Errorf("read the input: %w", err)
		}
		copies := map[string]int{}
		for _, number := range slices.Concat(stored...) {
			copies[number]++
		}
		for id := range in.History().Query((*history.State).All).IDs() {
			line := r.sentLine(in, id, in.PartitionOf(id))
			accepted = append(accepted, slices.Repeat([]sentLine{line}, copies[id.String()])...)
			if copies[id.String()] == 0 && in.journal != nil {
				uncertain = append(uncertain, line)
			}
		}
	}
	return accepted, uncertain, nil
}

func writeLines(path string, lines []sentLine) error {
	var text bytes.Buffer
	for _, line := range lines {
		_ = json.NewEncoder(&text).Encode(line) // Strings always have an encoding.
	}
	return os.WriteFile(path, text.Bytes(), 0o600)
}

// errNoCommand is the error of a verify command that the shell cannot start.
var errNoCommand = errors.New("the verify command cannot run")

// runVerify runs the verify command once. invented messages are added to the accepted ones.
func (r *run) runVerify(ctx context.Context, invented ...sentLine) error {
	accepted, uncertain, err := r.sent(ctx)
	if err == nil {
		err = errors.Join(writeLines(r.verifyFile("accepted"), append(accepted, invented...)),
			writeLines(r.verifyFile("uncertain"), uncertain))
	}
	if err == nil && r.out.shape == viaTopic { // Reading extends {output}.
		err = r.read(ctx, func(*sightings) {})
	}
	if err != nil {
		return evidence.OfHarness(err)
	}
	v := values{}
	for _, name := range r.verifyPlaceholders() {
		v[name] = r.verifyFile(name)
	}
	command := r.shellCommand(r.Verify, v)
	printed := &program.Log{Secrets: r.secrets}
	command.Stdin = v["accepted"]
	p, err := program.Launch(command, r.dir, printed, nil)
	if err != nil {
		return evidence.OfHarness(err)
	}
	if err := p.Await(ctx, r.scaled(commandLimit)); err != nil {
		return fmt.Errorf("the verify command: %w", err)
	}
	lines := strings.ReplaceAll(printed.LastLines(), "\n", " | ")
	switch status := p.Status(); {
	case p.Err() == nil:
		return nil
	case status == "exit status 126", status == "exit status 127":
		return fmt.Errorf("%w: %s", errNoCommand, lines)
	default:
		return fmt.Errorf("the verify command ends with %s for %d accepted messages: %s", status, len(accepted), lines)
	}
}

// handledInput returns the sum of the group's positions, or zero if they are not known.
func (r *run) handledInput() (sum int64) {
	for _, in := range r.inputs {
		for _, offset := range in.History().Query((*history.State).Committed) {
			sum += max(offset, 0)
		}
	}
	return sum
}

// settles pauses the feed, and returns nil once the verify command has passed passes times in a row. It returns the
// command's error if the group's position has not advanced for r.limit, or if the service keeps exiting.
func (r *run) settles(passes int) error {
	r.t.Helper()
	r.pauseFeed()
	ctx := r.env.Context()
	handled := int64(0)
	progressed := time.Now()
	for passed := 0; ; r.pause(verifyInterval) {
		err := r.runVerify(ctx)
		if err == nil {
			passed++
			if passed < passes {
				continue
			}
			if r.onlyState() {
				r.eachInput(deployed.Topic.MarkHandled)
			}
			return nil
		}
		passed = 0
		if now := r.handledInput(); now > handled {
			handled = now
			progressed = time.Now()
		}
		isHopeless := ctx.Err() != nil || errors.Is(err, errNoCommand) || r.owners.Judge.HasProgramFailed()
		if isHopeless || poll.Since(progressed) > r.scaled(r.limit) {
			return err
		}
	}
}

// accepts sends a message of each key, and returns a probe that succeeds once each input has accepted such a new one.
func (r *run) accepts() testenv.Probe {
	marks := seq.Map(r.inputs, (*input).latest)
	r.supply(1)
	return func(context.Context) error {
		for i, in := range r.inputs {
			accepting := map[int]bool{}
			for e := range in.History().EventsOf(history.Acknowledged) {
				if e.First > marks[i] {
					accepting[in.PartitionOf(e.First)] = true
				}
			}
			if len(accepting) < keys {
				return fmt.Errorf("the input is not accepted: %w", cmp.Or(r.rejection(), errors.New("it has not responded")))
			}
		}
		return nil
	}
}

// checkState checks that the verify command passes after the latest fault, with messages that were sent after it.
// It has to pass twice, because a count that duplicates push too high passes through the right value on its way.
func (r *run) checkState() {
	r.t.Helper()
	r.stopUnless(r.await(check.ServiceResumes.Within(r.limit), r.accepts()))
	defer r.resumeFeed()
	r.stopUnless(r.report.Conclude(check.ServiceState, r.settles(2)))
}

// isStateRight reports whether a verify command that notices loss passes now.
func (r *run) isStateRight() bool {
	defer r.resumeFeed()
	return r.verifiesLoss && r.settles(1) == nil
}

// awaitState is the warm-up of a service with a verify command.
func (s *startup) awaitState() {
	s.t.Helper()
	// The feed starts only once the service consumes. A consumer may start at the end of its topic, and a count that
	// lacks the first messages would never be right.
	if s.in.shape == viaTopic {
		s.await(check.ServiceStarts.Within(s.Startup+s.Recovery), s.afterStart(s.consumes))
		s.pause(s.scaled(2 * time.Second)) // It subscribes to one partition after the other.
	}
	s.eachInput(deployed.Topic.Feed)
	s.await(check.ServiceStarts.Within(s.Startup+s.Recovery), s.afterStart(s.accepts()))
	passes := check.ServiceStarts.Saying("the verify command passes before the fault")
	s.report.Conclude(passes, s.settlesAfter(1))
	s.watchGroup()
	began := time.Now()
	s.report.Conclude(passes, s.settlesAfter(sampleSize))
	s.fitFeed(began)
	if !s.hasConnected() {
		s.report.Conclude(check.ServiceStarts,
			errors.New("the verify command passes, but the service has not connected to the broker of the test"))
	}

	ignoresLoss := s.noticesLoss()
	s.resumeFeed()
	s.verifiesLoss = ignoresLoss == nil
	switch {
	case !s.onlyState():
		s.report.Conclude(check.ServiceStarts.Saying("every message reaches the output before the fault"), s.hasEachID())
		if !s.verifiesLoss { // It may still check something else, such as that the balances add up to zero.
			s.env.RecordCount(evidence.VerifyIgnoresLoss, 1)
		}
	case s.out.shape != nowhere:
		s.env.Note("the output need not have every ID, so only the verify command decides")
		s.env.RecordCount(evidence.OnlyVerified, 1)
		fallthrough
	default:
		s.report.Conclude(check.ServiceStarts.Saying("the verify command can fail"), ignoresLoss)
	}
}

// hasEachID returns an error unless every message so far reaches the output. A missing ID may be merged or lost, and only
// the user knows which.
func (s *startup) hasEachID() error {
	s.t.Helper()
	if gaps := s.describeMissing(s.awaitAll(s.limit)); gaps != nil {
		return fmt.Errorf("%w; name each topic that the service writes to with -out or -dead-letter, or, if it merges or drops "+
			"messages on purpose, add -filters, so that only the verify command decides", gaps)
	}
	return s.checkFanOut()
}

// afterStart wraps a probe so that it also detects configuration mistakes.
func (s *startup) afterStart(probe testenv.Probe) testenv.Probe {
	return func(ctx context.Context) error {
		if err := s.unexpectedSASL(); err != nil {
			return testenv.Permanent(err)
		}
		if err := cmp.Or(s.ready(ctx), probe(ctx)); err != nil {
			return s.starting(cmp.Or(s.wrongTopic(), err))
		}
		return nil
	}
}

// consumes succeeds once the service has asked for messages.
func (s *startup) consumes(ctx context.Context) error {
	_, groups := s.broker.requested()
	k, isKafka := s.broker.(*kafkaBroker)
	switch {
	case isKafka && k.fetches() > 0, !isKafka && len(groups) > 0:
		return nil
	case s.hasMembers(func(n int) bool { return n > 0 })(ctx) == nil && len(groups) == 0: // TLS hides the requests.
		return nil
	case !s.hasConnected():
		return fmt.Errorf("the service has not connected to %s", s.address())
	}
	return errors.New("the service has not asked for messages")
}

// settlesAfter sends the given number of messages per key, and waits for the verify command.
func (s *startup) settlesAfter(messages int) error {
	s.supply(messages)
	err := s.settles(1)
	if wrong := s.wrongTopic(); err != nil && wrong != nil {
		return fmt.Errorf("%w; %w", err, wrong)
	}
	return cmp.Or(err, s.wrongGroup())
}

// noticesLoss returns an error if the verify command passes for messages that the service has never got. As the only
// check, it would pass a service that has stopped.
func (s *startup) noticesLoss() error {
	var invented []sentLine
	for _, in := range s.inputs {
		for i := range 10 * keys {
			invented = append(invented, s.sentLine(in, in.latest()+history.ID(1+i), i%keys))
		}
	}
	if s.runVerify(s.env.Context(), invented...) == nil {
		return errors.New("it also passes for messages that were never sent, so it would not notice a loss: " +
			"have it compare the state with the messages on its standard input")
	}
	return nil
}
