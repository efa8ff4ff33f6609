package evidence

import (
	"cmp"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// This file chooses the records of a broker's log that a failure quotes.

var (
	// exceptionClass matches the qualified name of an exception, followed by its message or the end of its line. A logger
	// with such a name is followed by a space.
	exceptionClass = regexp.MustCompile(`(?m)\b(?:[a-z]\w*\.)+([\w$]*(?:Exception|Error))(?::|$)`)
	// ofClosedConnection matches what a broker logs about any connection that its client or a fault has closed.
	ofClosedConnection = regexp.MustCompile(`ClosedChannelException|Connection reset|Broken pipe|CANCELLED: |: call already cancelled` +
		`|^EOFException(: null)?$|^IOException: Connection to .* (failed|was disconnected)|Client was shutdown before`)
	// ofHarness matches the records about the harness's requests: those with its client ID or with the names of its own
	// topics and readers, and those of Pulsar's admin API, which it polls.
	ofHarness = regexp.MustCompile(`client_?[iI]d=brokerfault\b|brokerfault-(reader-|ready|is-it-ready|settled)|/healthcheck\b` +
		`|\b(BrokersBase|PersistentTopics|PersistentTopicsBase|AdminResource|PulsarWebResource) - `)
	// routine matches the errors and warnings of a healthy broker. A RocketMQ proxy keeps looking for other proxies, its broker
	// looks for transactions, and a KRaft broker misses each new partition once.
	routine = regexp.MustCompile(`DefaultHeartBeatSyncerTopic|topic=RMQ_SYS_TRANS_|create mappedFile spent time` +
		`|to exist, but it was missing\. Creating`)
	// ofFailedDial matches what a node logs about a peer that is down.
	ofFailedDial = regexp.MustCompile(`ConnectException|Connection refused|connect to \S+ failed|could not be established`)
	// partitionSuffix matches what may follow a whole name: its partition, and then no further part of a name.
	partitionSuffix = regexp.MustCompile(`^(-partition)?(-\d+)?($|[^\w.-]|\.($|\W))`)
	endsInName      = regexp.MustCompile(`[\w.-]$`)
)

// deletedSubscription is how Pulsar notes that it has dropped a subscription with its position, for whatever reason.
const deletedSubscription = "Successfully deleted subscription"

// NewExceptions returns the exceptions in a log's errors and warnings that did not occur before the fault. Each Text is
// the innermost cause with its message, without the package of its class. before is as in [ErrorSummary].
func NewExceptions(log io.Reader, before int64) ([]Complaint, error) {
	return newRecords(log, before, func(level, text string, _ bool) string {
		if !isWarningOrError(level) || !isTelling(text) {
			return ""
		}
		return describeException(text)
	})
}

// NewErrorsAbout is like [NewExceptions] for the records that name one of some topics or groups. It also returns the
// errors without an exception, and the deletions of subscriptions.
func NewErrorsAbout(log io.Reader, before int64, names []string) ([]Complaint, error) {
	return newRecords(log, before, func(level, text string, _ bool) string {
		isDeletion := strings.HasSuffix(text, deletedSubscription)
		if !isWarningOrError(level) && !isDeletion {
			return ""
		}
		if !slices.ContainsFunc(names, func(name string) bool { return hasName(text, name) }) || !isTelling(text) {
			return ""
		}
		if exception := describeException(text); exception != "" || level == "WARN" {
			return exception
		}
		return messageOf(text)
	})
}

// NewErrorsAndWarnings is like [NewExceptions], and also returns the records without an exception. Plain warnings come last.
func NewErrorsAndWarnings(log io.Reader, before int64) ([]Complaint, error) {
	isSevere := map[string]bool{}
	all, err := newRecords(log, before, func(level, text string, _ bool) string {
		if !isWarningOrError(level) || !isTelling(text) {
			return ""
		}
		exception := describeException(text)
		c := Complaint{Text: cmp.Or(exception, messageOf(text))}
		if exception != "" || level != "WARN" {
			isSevere[c.Kind()] = true
		}
		return c.Text
	})
	severe := seq.Filter(all, func(c Complaint) bool { return isSevere[c.Kind()] })
	return append(severe, seq.Filter(all, func(c Complaint) bool { return !isSevere[c.Kind()] })...), err
}

// NewWarnings returns the warnings that [ErrorSummary] leaves out, if they did not occur before the fault.
func NewWarnings(log io.Reader, before int64) ([]Complaint, error) {
	return newRecords(log, before, func(level, text string, throws bool) string { return seq.When(level == "WARN" && !throws, text) })
}

// IsFailedDial reports whether a node has complained that it could not connect to another.
func (c Complaint) IsFailedDial() bool { return ofFailedDial.MatchString(c.Text) }

func newRecords(log io.Reader, before int64, part extract) ([]Complaint, error) {
	all, err := summarize(log, before, part)
	return seq.Filter(all, func(c Complaint) bool { return c.Before == 0 }), err
}

func isWarningOrError(level string) bool {
	return level == "WARN" || level == "ERROR" || level == "FATAL"
}

// isTelling reports whether a record can say anything about a failure.
func isTelling(record string) bool {
	return !ofHarness.MatchString(record) && !routine.MatchString(record) && !ofClosedConnection.MatchString(innermostCause(record))
}

// exceptionsOf returns the exceptions of a record, each with the rest of its line. The innermost cause comes last.
func exceptionsOf(record string) (all []string) {
	for _, found := range exceptionClass.FindAllStringSubmatchIndex(record, -1) {
		classStart := found[2] // The pattern's first group is the class name without its package.
		exception, _, _ := strings.Cut(record[classStart:], "\n")
		all = append(all, OneLine(exception))
	}
	return all
}

// innermostCause returns the last exception of a record, or "".
func innermostCause(record string) string {
	all := exceptionsOf(record)
	if all == nil {
		return ""
	}
	return all[len(all)-1]
}

// describeException returns the innermost cause of a record, or "". If that has no message, it adds the nearest exception that
// has one, or else the record's own message.
func describeException(record string) string {
	cause := innermostCause(record)
	if cause == "" || hasMessage(cause) {
		return cause
	}
	class, _, _ := strings.Cut(cause, ":")
	for _, outer := range slices.Backward(exceptionsOf(record)) {
		if hasMessage(outer) {
			return outer + ", caused by " + class
		}
	}
	return class + " (" + messageOf(record) + ")"
}

// hasMessage reports whether an exception says more than its class and that of its cause.
func hasMessage(exception string) bool {
	_, message, _ := strings.Cut(exception, ":")
	message = strings.TrimSpace(exceptionClass.ReplaceAllString(message, ""))
	return message != "" && message != "null"
}

// messageOf returns the first line of a record without its time, level, thread and logger.
func messageOf(record string) string {
	line, _, _ := strings.Cut(record, "\n")
	_, message, _ := strings.Cut(line, " - ")
	return OneLine(cmp.Or(message, line))
}

// hasName reports whether a text has a name or one of its partitions, and not just a longer name that contains it.
func hasName(text, name string) bool {
	for from := 0; name != ""; {
		i := strings.Index(text[from:], name)
		if i < 0 {
			break
		}
		start := from + i
		if !endsInName.MatchString(text[max(0, start-1):start]) && partitionSuffix.MatchString(text[start+len(name):]) {
			return true
		}
		from = start + 1
	}
	return false
}
