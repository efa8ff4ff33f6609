package frames

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

// revoking lists the errors that reject a member's generation, or its epoch in KIP-848.
var revoking = []string{"UNKNOWN_MEMBER_ID", "ILLEGAL_GENERATION", "FENCED_MEMBER_EPOCH", "STALE_MEMBER_EPOCH"}

// generation is a member's generation in a request. The zero value means none, as in a join.
type generation struct {
	member string
	number int64
}

func (g generation) String() string { return fmt.Sprint(g.member, " ", g.number) }

// generationOf returns the generation in a request or a response. A response may lack the member ID.
func generationOf(message any) (g generation) {
	fields := fieldsOf(message)
	g.member = textOf(fieldOf(fields, "MemberID"))
	g.number, _ = numberIn(fields, "MemberEpoch", "Generation")
	return g
}

// noteGeneration records whether a response rejects the request's generation, or grants one.
func noteGeneration(c *tally.Conn, asked generation, response kmsg.Response, codes []tally.Code) {
	revokes := func(code tally.Code) bool { return slices.Contains(revoking, code.Name) }
	if asked.number > 0 && slices.ContainsFunc(codes, revokes) {
		c.SetRevoked(asked.String(), true)
	}
	if granted := generationOf(response); len(codes) == 0 && granted.number > 0 {
		granted.member = cmp.Or(granted.member, asked.member)
		c.SetRevoked(granted.String(), false)
	}
}

// noteMember records on which connection a member joins its group, or stays in it.
func noteMember(c *tally.Conn, key kmsg.Key, request kmsg.Request) {
	if request == nil || roles[key] != tally.Heartbeat && key != kmsg.JoinGroup && key != kmsg.SyncGroup {
		return
	}
	fields := fieldsOf(request)
	group := cmp.Or(textOf(fieldOf(fields, "Group")), textOf(fieldOf(fields, "GroupID")))
	c.NoteMember(group, generationOf(request).member)
}

// watchJoin returns a function that records the member which a response admits to its group. A member of KIP-848 or of a
// share group joins with a heartbeat of the epoch zero.
func watchJoin(c *tally.Conn, key kmsg.Key, request kmsg.Request) func(kmsg.Response) {
	hasEpochs := key == ConsumerGroupHeartbeat || key == shareGroupHeartbeat
	joins := request != nil && (key == kmsg.JoinGroup || hasEpochs && generationOf(request).number == 0)
	if !joins {
		return func(kmsg.Response) {}
	}
	group := cmp.Or(textOf(fieldOf(fieldsOf(request), "Group")), textOf(fieldOf(fieldsOf(request), "GroupID")))
	return func(response kmsg.Response) {
		switch code, _ := numberIn(fieldsOf(response), "ErrorCode"); {
		case code != 0:
		case hasEpochs:
			c.Join(group)
		default:
			granted := generationOf(response)
			c.JoinGeneration(group, granted.member, granted.number)
		}
	}
}
