package ledger

// Reader has what one reader, or one consumer group, was given of a ledger's messages. A topic
// that is read from its start a second time needs a second Reader. Its methods may be called from
// many goroutines, but the messages of a key have to be noted in the order in which they arrived.
type Reader struct {
	ledger    *Ledger // its lock guards the reader, too
	reads     []delivery
	seen      map[Message]bool
	committed map[Message]bool
}

// delivery is one reading of a message.
type delivery struct {
	Message
	committed bool // by then
}

// Reader returns a reader that has read nothing yet.
func (l *Ledger) Reader() *Reader {
	return &Reader{ledger: l, seen: map[Message]bool{}, committed: map[Message]bool{}}
}

// Read records that a message arrived.
func (r *Reader) Read(key string, number int) {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	m := Message{key, number}
	r.reads = append(r.reads, delivery{m, r.committed[m]})
	r.seen[m] = true
}

// Committed records that the broker has confirmed that a message is consumed, by a committed offset
// or by an acknowledgement. From then on it must not arrive again, whatever [Limits] allow.
func (r *Reader) Committed(key string, number int) {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	r.committed[Message{key, number}] = true
}

// Distinct returns how many different messages arrived.
func (r *Reader) Distinct() int {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	return len(r.seen)
}
