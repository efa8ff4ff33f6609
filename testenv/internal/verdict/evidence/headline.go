package evidence

import (
	"fmt"
	"path"
	"regexp"
	"strings"
)

// headline names a kind of failure. checks is a pattern of check IDs. An empty symptom or pattern matches every failure.
// The first line of the failure is word, followed by meaning or, if that is empty, by a sentence made from the claim.
type headline struct {
	symptom               Symptom
	checks, word, meaning string
}

// EarlyCommit is the [FailedCheck.Cause] of messages that are lost because they were committed before they were handled.
const EarlyCommit = "early commit"

// UnreadableDeadLetters is the [FailedCheck.Cause] of dead letters that are stored, and cannot be recognized.
const UnreadableDeadLetters = "unreadable dead letters"

var earlyCommit = headline{"", "*/no-early-commit", EarlyCommit, "messages were skipped, or committed before they were handled"}

// The first match counts.
var headlines = []headline{
	{Panic, "", "panic", "the code under test panicked"},
	{Incompatible, "", "incompatible", "this client does not work with this broker"},
	{"", "*/no-data-race", "data race", "two goroutines accessed a variable without synchronization"},
	{"", "unchanged/*", "differs", "something that users rely on is not as with the base"},
	earlyCommit,
	{Loss, "consumer/dead-letter", "lost", "rejected messages did not reach the dead-letter topic"},
	{Loss, "consumer/*", "lost", "stored messages were never handled"},
	{Loss, "", "lost", "acknowledged messages are missing"},
	{"", "consumer/no-rewind", "rewound", "messages came again that the consumer had finished"},
	{Duplicates, "consumer/no-stale-commit", "position set back", "the group's committed position went back"},
	{Duplicates, "consumer/no-evicted-commit", "position set back", "the group's committed position went back"},
	{Stall, "consumer/commits", "uncommitted", "the group's commits do not cover what it has consumed"},
	{Stall, "consumer/commits-advance", "uncommitted", "the group's committed position does not advance"},
	{Stall, "consumer/keeps-committing", "uncommitted", "the group's commits do not cover what it has consumed"},
	{"", "consumer/acknowledges", "unacknowledged", "handled messages stay unacknowledged while later ones are acknowledged"},
	{"", RejoinsCheck, "zombie member", "a member kept using a generation that the broker had rejected"},
	{Stall, RequestsCheck, "rejected", "a request that worked before the fault has only failed since"},
	{"", "topic/key-affinity", "out of order", "messages with one key were spread over several partitions"},
	{Duplicates, "", "duplicated", "messages arrived more often than the client promises"},
	{Order, "", "out of order", "messages were reordered"},
	{Phantom, "", "phantom", "messages arrived that were aborted or never sent"},
	{"", "retries/*", "retry storm", "the client retries without backing off"},
	{"", "*/no-busy-loop", "busy loop", "a goroutine of the client keeps a CPU busy"},
	{"", "consumer/leaves", "leak", "a closed consumer is still a member of its group"},
	{"", "*/released", "leak", "the closed client did not release its resources"},
	{"", "broker/no-producer*", "leak", "a closed producer is still registered on the broker"},
	{"", "resources/*", "leak", "the client's resources grow with every fault"},
	{Stall, StopsCheck, "stalled", "the broker did not shut down, and had to be killed"},
	{Stall, RestartsCheck, "stalled", "the broker did not start again"},
	{Stall, "service/closes", "hang on close", "the service did not stop"},
	{Stall, "*/closes", "hang on close", "closing the client did not return"},
	{Violation, "*/withholds-ack", "early ack", "a send succeeded that the broker could not have confirmed"},
	{Violation, "consumer/keeps-running", "stopped", "the consumer returned before its context ended"},
	{Violation, "service/keeps-running", "stopped", "the service ended before it was told to stop"},
	{Violation, "service/stays-up", "crash loop", "the program keeps exiting after the fault"},
	{Stall, "", "stalled", ""},
	{Violation, "", "check failed", ""},
}

func (f FailedCheck) headline() headline {
	if f.Late {
		return headline{word: "late", meaning: "it recovered, but after the time limit"}
	}
	if f.Check == "consumer/complete" && f.Cause == EarlyCommit {
		return earlyCommit
	}
	if f.Symptom == Loss && f.Cause == UnreadableDeadLetters {
		return headline{word: "lost", meaning: "dead letters are stored, but cannot be read"}
	}
	for _, h := range headlines {
		matchesPattern, _ := path.Match(h.checks, f.Check)
		matchesCheck := h.checks == "" || matchesPattern
		matchesSymptom := h.symptom == "" || h.symptom == f.Symptom
		if matchesCheck && matchesSymptom {
			return h
		}
	}
	return headline{word: string(NotRecovered)}
}

// What returns what happened in a few words, such as "lost" or "hang on close".
func (f FailedCheck) What() string { return f.headline().word }

// Claims are free text, so only the plainest are negated in words: a client, a common verb, and no further clause.
var (
	plainClaim = regexp.MustCompile(`^(it|(?:the|an?) (?:\w+ )?(?:client|producer|consumer|reader|group|service)) ` +
		`(commit|consume|get|handle|reach|read|receive|reconnect|recover|resume|send|work)s((?: [\w']+)*)$`)
	furtherClause = regexp.MustCompile(`\b(no|not|none|nothing|never|neither|only|and|or|but|is|are|if|when|while|until|unless)\b`)
)

// whatFailed returns the first line of the failure after its word, as in "it did not send again within 30s".
func (f FailedCheck) whatFailed() string {
	if meaning := f.headline().meaning; meaning != "" {
		return meaning
	}
	claim := OneLine(f.Claim)
	if claim == "" {
		return "a check failed"
	}
	limit := strings.TrimPrefix(strings.TrimPrefix(f.Expected, f.Claim), ",")
	parts := plainClaim.FindStringSubmatch(claim)
	switch isWait := strings.HasPrefix(limit, " within "); {
	case isWait && parts != nil && !furtherClause.MatchString(claim):
		return parts[1] + " did not " + parts[2] + parts[3] + limit
	case isWait:
		return fmt.Sprintf(`"%s" did not come true%s`, claim, limit)
	case strings.HasPrefix(limit, " for "):
		return fmt.Sprintf(`"%s" did not stay true%s`, claim, limit)
	case f.Symptom == Stall:
		return fmt.Sprintf(`"%s" did not come true in time`, claim)
	}
	return fmt.Sprintf(`"%s" was not true`, claim)
}

// Plural returns a number with its noun, such as "1 message" or "2 messages".
func Plural[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
