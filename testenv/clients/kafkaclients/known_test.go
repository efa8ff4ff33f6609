package kafkaclients

// What several clients are known to fail, as the claims of kafkatest call it.
const (
	commitsElsewhere  = "its group commits through the broker that takes over"
	sendsOn           = "the same producer sends on"
	readsFromTheStart = "it has read the first records of the new topic"
	acknowledgesNone  = "no record is acknowledged"
)

// Why it happens, and what a service can do.
const (
	unreported     = "no public report was found"
	keepsOldOffset = "the consumer goes on at the offset that it had in the old topic, and skips the records before"
	newGroup       = "after a topic was created again, start the consumers with a new group, or the old one's offsets reset"
)
