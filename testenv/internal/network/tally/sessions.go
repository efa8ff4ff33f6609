package tally

import "time"

// maxKeys bounds the memory for generations and sequence numbers.
const maxKeys = 10_000

// Confirm adds to the number of sent messages that the broker has confirmed.
func (c *Conn) Confirm(messages int64) {
	c.update(func(t *Tally, _ time.Time) { t.summary.Confirmed += messages })
}

// Sequence records a send's sequence number, and counts its messages in [Reading.Resent] if it is a retry.
func (c *Conn) Sequence(producer string, number, messages int64) {
	c.update(func(t *Tally, _ time.Time) {
		if t.sequences == nil || len(t.sequences) > maxKeys {
			t.sequences = map[string]int64{}
		}
		if highest, isKnown := t.sequences[producer]; isKnown && number <= highest {
			t.summary.Resent += messages
		} else {
			t.sequences[producer] = number
		}
	})
}

// SetRevoked notes whether the broker has rejected a member's generation, or has granted it.
func (c *Conn) SetRevoked(generation string, revoked bool) {
	c.update(func(t *Tally, _ time.Time) {
		if t.revoked == nil || len(t.revoked) > maxKeys {
			t.revoked = map[string]bool{}
		}
		t.revoked[generation] = revoked
	})
}

// IsRevoked reports whether the broker has rejected a member's generation.
func (c *Conn) IsRevoked(generation string) (revoked bool) {
	c.update(func(t *Tally, _ time.Time) { revoked = t.revoked[generation] })
	return revoked
}
