package numbered

// SetLimit lowers the message limit of a new topic.
func (t *Topic) SetLimit(messages int) { t.limit.messages = messages }
