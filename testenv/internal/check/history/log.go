package history

import (
	"encoding/binary"
	"iter"
	"slices"
	"time"
)

// blockSize is the number of events in a block, and so bounds the work to find one.
const blockSize = 256

// eventLog stores most events in about six bytes. A busy producer causes millions of events, which differ only in their
// time and their record.
type eventLog struct {
	// blocks has three varints for each event: the index of its shape, and how much its time and its first record differ
	// from those of the previous event of the block.
	blocks [][]byte
	length int
	// at and first are those of the latest event.
	at    time.Duration
	first ID

	shapes table[shape]
}

// shape is an event without its position, its time and its first record.
type shape struct {
	kind                          Kind
	actor, instance, n, ref, asOf int
	name, text                    string
	// lists is nil if the event has neither offsets nor partitions.
	lists  *lists
	sample *Sample
}

type lists struct {
	offsets []int64
	read    *packedRead
}

// table numbers distinct values from zero.
type table[T comparable] struct {
	values  []T
	indexes map[T]int64
}

func (t *table[T]) indexOf(value T) int64 {
	i, has := t.indexes[value]
	if !has {
		if t.indexes == nil {
			t.indexes = map[T]int64{}
		}
		i = int64(len(t.values))
		t.values = append(t.values, value)
		t.indexes[value] = i
	}
	return i
}

type varints []byte

func (v varints) with(numbers ...int64) varints {
	for _, n := range numbers {
		v = binary.AppendVarint(v, n)
	}
	return v
}

func (v *varints) next() int64 {
	n, size := binary.Varint(*v)
	*v = (*v)[size:]
	return n
}

func (l *eventLog) add(e Event) {
	s := shape{kind: e.Kind, actor: e.Actor, instance: e.Instance, n: e.N, ref: e.Ref, asOf: e.AsOf, name: e.Name, text: e.Text}
	s.sample = e.Sample
	if e.Offsets != nil || e.Partitions != nil {
		s.lists = &lists{e.Offsets, packRead(e.Partitions)}
	}
	if l.length%blockSize == 0 {
		l.blocks = append(l.blocks, nil)
		l.at = 0
		l.first = 0
	}
	block := &l.blocks[len(l.blocks)-1]
	*block = varints(*block).with(l.shapes.indexOf(s), int64(e.At-l.at), int64(e.First-l.first))
	l.at = e.At
	l.first = e.First
	l.length++
	if l.length%blockSize == 0 {
		*block = slices.Clone(*block) // This frees the spare capacity.
	}
}

// events yields the events of some blocks that wanted selects. The log may grow while the result is in use.
func (l *eventLog) events(fromBlock, toBlock int, wanted func(seq int, kind Kind) bool) iter.Seq[Event] {
	blocks := slices.Clone(l.blocks[fromBlock:toBlock])
	shapes := l.shapes.values
	return func(yield func(Event) bool) {
		seq := fromBlock * blockSize
		for _, block := range blocks {
			var at time.Duration
			var first ID
			for numbers := varints(block); len(numbers) > 0; {
				s := &shapes[numbers.next()]
				at += time.Duration(numbers.next())
				first += ID(numbers.next())
				seq++
				if wanted(seq, s.kind) && !yield(s.event(seq, at, first)) {
					return
				}
			}
		}
	}
}

func (s *shape) event(seq int, at time.Duration, first ID) Event {
	e := Event{
		Seq: seq, At: at, Kind: s.kind, Actor: s.actor, Instance: s.instance, Span: Span{first, s.n},
		Name: s.name, Text: s.text, Ref: s.ref, AsOf: s.asOf, Sample: s.sample,
	}
	if s.lists != nil {
		e.Offsets = s.lists.offsets
		e.Partitions = s.lists.read.unpack()
	}
	return e
}

// packedRead stores a run of evenly spaced records of a [Read] in about four bytes.
type packedRead struct {
	partitions []packedPartition
	// texts has the distinct texts of the records.
	texts []*Texts
}

type packedPartition struct {
	// length is -1 for a nil slice, which a saved history distinguishes from an empty one.
	length int
	// runs has four varints for each run of records with the same stride: their number, and the fields of the stride.
	runs varints
}

// stride is the index of a record's texts, and how much its offset and its ID differ from those of the previous record.
type stride struct{ texts, offset, id int64 }

func packRead(partitions [][]Stored) *packedRead {
	if partitions == nil {
		return nil
	}
	read := &packedRead{partitions: make([]packedPartition, len(partitions))}
	var texts table[Texts]
	for p, records := range partitions {
		read.partitions[p] = packPartition(records, &texts)
	}
	for _, t := range texts.values {
		read.texts = append(read.texts, Stored{}.With(t).texts)
	}
	return read
}

func packPartition(records []Stored, texts *table[Texts]) packedPartition {
	if records == nil {
		return packedPartition{length: -1}
	}
	var runs varints
	var previous Stored
	var run stride
	var length int64
	for i, r := range records {
		next := stride{run.texts, r.Offset - previous.Offset, int64(r.ID - previous.ID)}
		if i == 0 || r.texts != previous.texts {
			next.texts = texts.indexOf(r.Texts())
		}
		if length > 0 && next != run {
			runs = runs.with(length, run.texts, run.offset, run.id)
			length = 0
		}
		run = next
		length++
		previous = r
	}
	return packedPartition{len(records), slices.Clone(runs.with(length, run.texts, run.offset, run.id))}
}

func (r *packedRead) unpack() [][]Stored {
	if r == nil {
		return nil
	}
	partitions := make([][]Stored, len(r.partitions))
	for p, packed := range r.partitions {
		if packed.length < 0 {
			continue
		}
		partitions[p] = make([]Stored, 0, packed.length)
		var record Stored
		for len(partitions[p]) < packed.length {
			length := packed.runs.next()
			run := stride{packed.runs.next(), packed.runs.next(), packed.runs.next()}
			for range length {
				record = Stored{Offset: record.Offset + run.offset, ID: record.ID + ID(run.id), texts: r.texts[run.texts]}
				partitions[p] = append(partitions[p], record)
			}
		}
	}
	return partitions
}
