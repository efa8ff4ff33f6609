package numbered

// SetLimit lowers the message limit of a new topic.
func (t *Topic) SetLimit(messages int) { t.capacity = messages }

// HasSeenCommit reports whether the topic's latest reading of the group's position covers an offset of partition 0.
func (t *Topic) HasSeenCommit(offset int64) bool {
	position := t.position()
	return position != nil && position[0] > offset
}
