package numbered

// SetLimit lowers the number of messages that a new topic takes.
func (t *Topic) SetLimit(messages int) { t.limit.messages = messages }
