package numbered

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// FromOutput returns the results that programs of [testenv.Env.RunProgram] print. Each line of their standard output is one
// result, once its line break is written. A line that is neither the value nor the number of a message is ignored, so a program
// may log there too. For another format, such as "stored order 17", set Encode and Decode in the topic's [Spec], and let Decode
// accept both formats. A value cannot contain a line break or a NUL byte.
//
// Decode may also find a number in a line of the log. Once a program has printed a message's value or number alone, only such
// lines count. Otherwise, a line does not count if its kind first appears after a fault, or if it has a word such as "dropped" or
// "error" that not all lines have. The case ends as inconclusive if a message has two different lines that would both count, or
// only a line that may be a result in another form.
//
// The program has to flush each line before it commits the message, as Python does only with -u. Order is required only among
// the lines of one program. The instances that [testenv.Service.ScaleOut] adds to a program are read too.
func FromOutput(programs ...*testenv.Service) Results {
	return Results{func(t *Topic) (source, error) {
		if len(programs) == 0 {
			return source{}, errors.New("FromOutput needs a service that RunProgram has returned")
		}
		o := &outputs{topic: t, withdrawn: map[history.ID]bool{}}
		for i, s := range programs {
			if slices.Contains(programs[:i], s) {
				return source{}, errors.New("FromOutput got the same program twice")
			}
			p := t.owners.ProgramOf(s)
			if p == nil {
				return source{}, errors.New("FromOutput needs a service that RunProgram has returned in this case; " +
					"a function calls Handled instead")
			}
			o.origins = append(o.origins, p)
			o.sorters = append(o.sorters, newLineSorter(t.owners.Record.Hide))
		}
		if err := o.followAll(); err != nil {
			return source{}, err
		}
		const advice = "the program has to flush each line, as Python does with -u, and a line has to be a message's value or number"
		return source{name: "the standard output", follow: o.read, emptyAdvice: advice, describeIgnored: o.describeIgnored}, nil
	}}
}

// outputs reads the standard output of some programs, and of their further instances.
type outputs struct {
	topic             *Topic
	origins, followed []*program.Runner
	// sorters has one for each origin, and streams one for each followed program.
	sorters []*lineSorter
	streams []stream
	// withdrawn has the messages whose only results have turned out to be lines of a log.
	withdrawn map[history.ID]bool
	// conflictedAt is when a read first found a conflict that is still unresolved.
	conflictedAt time.Time
}

// stream is the standard output of one instance.
type stream struct {
	take   func() []string
	sorter *lineSorter
}

func (o *outputs) read(_ context.Context, found func(stream int, line string)) error {
	if err := o.followAll(); err != nil {
		return err
	}
	for i, s := range o.streams {
		for _, line := range s.take() {
			if o.isNewResult(s.sorter, line) {
				found(i, line)
			}
		}
	}
	return o.errConflict()
}

func (o *outputs) namesMessage(line string) bool {
	return o.topic.find(o.topic.numberIn(line)) != 0
}

// isNewResult reports whether a line is a further result. It corrects the history if the line shows that earlier ones were none.
func (o *outputs) isNewResult(sorter *lineSorter, text string) bool {
	t := o.topic
	number := t.numberIn(text)
	id := t.find(number)
	if id == 0 {
		return false
	}
	counts, withdrawn := sorter.add(outputLine{
		id: id, text: text, value: string(t.form.Stored(number)), hasResult: t.history.IsHandled(id),
		followsFault: t.history.Query(func(s *history.State) bool { return s.FaultAt != 0 }),
	})
	for _, logged := range withdrawn {
		o.withdrawn[logged] = true
		t.history.Append(history.Event{Kind: history.Withdrawn, Span: history.One(logged)})
	}
	if counts && o.withdrawn[id] { // The line of the log and this one are no duplicates.
		delete(o.withdrawn, id)
		t.history.Append(history.Event{Kind: history.Handled, Span: history.One(id)})
		return false
	}
	return counts
}

// errConflict returns an error while a message has two different lines. It is final after [waits.Conflict].
func (o *outputs) errConflict() error {
	for _, sorter := range o.sorters {
		err := sorter.errConflict()
		switch {
		case err == nil:
			continue
		case o.conflictedAt.IsZero():
			o.conflictedAt = time.Now()
		case poll.Since(o.conflictedAt) > o.topic.scaled(waits.Conflict):
			return poll.Stop(err)
		}
		return err
	}
	o.conflictedAt = time.Time{}
	return nil
}

func (o *outputs) describeIgnored(id history.ID) (text string, isLog bool) {
	for _, sorter := range o.sorters {
		text, isLog = sorter.describeIgnored(id)
		if text != "" {
			break
		}
	}
	return text, isLog
}

// followAll follows the instances that are new, and lets the faults of services hold their output.
func (o *outputs) followAll() error {
	for i, origin := range o.origins {
		for _, p := range origin.WithCopies() {
			if slices.Contains(o.followed, p) {
				continue
			}
			take, err := p.Stdout.Follow()
			if err != nil {
				return fmt.Errorf("FromOutput: %w", err)
			}
			p.Log.OmitResults(o.namesMessage)
			o.followed = append(o.followed, p)
			o.streams = append(o.streams, stream{take, o.sorters[i]})
			o.topic.owners.Services.AddPipe(&p.Stdout)
		}
	}
	return nil
}
