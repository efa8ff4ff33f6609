package requestlog

import (
	"slices"
	"time"
)

// Use is what the links have seen of some consumers.
type Use struct {
	// Groups has their groups and subscriptions, sorted.
	Groups []string
	// Consumes is also true if they have read without a group.
	Consumes bool
}

// Consumers returns the consumers of the case from before a time, and those of a witness that began then. A request is
// the witness's if it has the witness's connection, or if no such request was sent before.
func (l *Log) Consumers(witnessBegan time.Time) (ofCase, ofWitness Use) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, s := range l.streams {
		isOfGroup := key.Group != "" && (key.Class == Starts || key.Class == Receives)
		switch {
		case !isOfGroup && key.Class != Receives:
		case !key.isOfWitness && s.asked.first.Before(witnessBegan):
			ofCase.add(key.Group)
			// A witness may share the case's connection, and a running consumer does not start again.
			if key.Class == Starts && s.succeeded.last.After(witnessBegan) {
				ofWitness.add(key.Group)
			}
		case !s.asked.last.Before(witnessBegan):
			ofWitness.add(key.Group)
		}
	}
	return ofCase, ofWitness
}

func (u *Use) add(group string) {
	u.Consumes = true
	if i, found := slices.BinarySearch(u.Groups, group); !found && group != "" {
		u.Groups = slices.Insert(u.Groups, i, group)
	}
}
