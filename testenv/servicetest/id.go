package servicetest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
)

// An ID is a random prefix and a number, whose first digit is the index of the message's input. It has 15 digits, so that it
// survives a change of case or of quoting, and a conversion to a float64 or a 64-bit column. The prefix distinguishes a claim's
// messages from those of other claims and earlier runs.
const (
	prefixDigits, numberDigits = 8, 7
	idDigits                   = prefixDigits + numberDigits
	// maxNumber bounds the messages of one input.
	maxNumber = 1_000_000
	// keys is the number of keys, and of input partitions.
	keys = 3
	// maxCopies bounds the memory for a service that repeats a message forever.
	maxCopies = 8
)

// idPrefix begins the IDs of one claim.
type idPrefix string

func newIDPrefix() idPrefix { return idPrefix(strconv.Itoa(70_000_000 + rand.N(20_000_000))) }

func (p idPrefix) id(n int) string { return fmt.Sprintf("%s%0*d", p, numberDigits, n) }

func keyName(key int) string { return "key-" + strconv.Itoa(key) }

// sighting is an ID in the output.
type sighting struct {
	// n is the number of the message.
	n int
	// stream is the partition or file. Only the sightings of one stream have an order.
	stream int
}

// sightings are the IDs in an input or output, in its order.
type sightings struct {
	list []sighting
	// copies counts the sightings of each message number, up to maxCopies.
	copies map[int]int
	// anonymous counts the records without an ID of this claim. example holds the first bytes of the latest one.
	anonymous int
	example   string
}

func (s *sightings) add(one sighting) {
	if s.copies == nil {
		s.copies = map[int]int{}
	}
	if s.copies[one.n] < maxCopies {
		s.copies[one.n]++
		s.list = append(s.list, one)
	}
}

// scanner finds IDs in records of any size. An ID counts once in a record.
type scanner struct {
	prefix idPrefix
	into   *sightings
	stream int

	// carry has the last bytes scanned, which may be the start of an ID that continues in the next part. head has the
	// first bytes of the record.
	carry, head []byte
	found       map[int]bool
}

// Write scans text whose records are lines.
func (s *scanner) Write(text []byte) (int, error) {
	for line := range bytes.Lines(text) {
		s.scan(line)
		if line[len(line)-1] == '\n' {
			s.endRecord()
		}
	}
	return len(text), nil
}

func (s *scanner) scan(part []byte) {
	const exampleBytes = 120
	s.head = append(s.head, part[:min(len(part), exampleBytes-len(s.head))]...)
	text := append(s.carry, part...)
	for rest := text; ; {
		at := bytes.Index(rest, []byte(s.prefix))
		if at < 0 || len(rest)-at < idDigits {
			break
		}
		digits := string(rest[at+prefixDigits : at+idDigits])
		if n, err := strconv.ParseUint(digits, 10, 32); err == nil && !s.found[int(n)] {
			if s.found == nil {
				s.found = map[int]bool{}
			}
			s.found[int(n)] = true
			s.into.add(sighting{int(n), s.stream})
		}
		rest = rest[at+1:]
	}
	s.carry = slices.Clone(text[max(0, len(text)-idDigits+1):])
}

func (s *scanner) endRecord() {
	if example := bytes.TrimSpace(s.head); len(s.found) == 0 && len(example) > 0 {
		s.into.anonymous++
		s.into.example = string(example)
	}
	s.carry = nil
	s.head = s.head[:0]
	s.found = nil
}
