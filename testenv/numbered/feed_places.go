package numbered

import (
	"slices"
	"sort"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// place is where the reference client has appended a message. The index counts from 1 in each partition.
type place struct {
	partition, index int
	// offset is negative unless Kafka has reported it.
	offset int64
}

// places has the place of each appended message, as runs in the order of their numbers. A backlog takes almost no memory.
type places []placeRun

// placeRun is a span of messages that follow each other in a partition.
type placeRun struct {
	history.Span
	// place is that of the first message. Only the first located messages have an offset.
	place
	located int
}

// before returns the index of the last run that begins at or before a message, or -1.
func (p places) before(id history.ID) int {
	return sort.Search(len(p), func(i int) bool { return p[i].First > id }) - 1
}

// of returns the place of a message, and reports whether it has one.
func (p places) of(id history.ID) (place, bool) {
	i := p.before(id)
	if i < 0 || !p[i].Has(id) {
		return place{}, false
	}
	distance := int(id - p[i].First)
	at := place{partition: p[i].partition, index: p[i].index + distance, offset: -1}
	if distance < p[i].located {
		at.offset = p[i].offset + int64(distance)
	}
	return at, true
}

// add records a new message, whose offset is not known yet.
func (p *places) add(id history.ID, partition, index int) {
	i := p.before(id)
	if i >= 0 {
		if r := &(*p)[i]; r.Last() == id-1 && r.partition == partition && r.index+r.N == index {
			r.N++
			return
		}
	}
	*p = slices.Insert(*p, i+1, placeRun{Span: history.One(id), partition: partition, index: index})
}

// locate records the offset of a message that was added. It takes the messages of one append in order.
func (p *places) locate(id history.ID, offset int64) {
	i := p.before(id)
	r := &(*p)[i]
	switch distance := int(id - r.First); {
	case offset < 0:
	case distance == 0 && r.located == 0:
		r.offset = offset
		r.located = 1
	case distance == r.located && offset == r.offset+int64(distance):
		r.located++
	default:
		rest := placeRun{history.Span{First: id, N: r.N - distance}, place{r.partition, r.index + distance, offset}, 1}
		r.N = distance
		*p = slices.Insert(*p, i+1, rest)
	}
}
