package testenv

import "fmt"

// MoveLeaders returns a one-shot fault: every partition of a topic gets another leader, as before a broker's
// maintenance. Without placements, the next replica leads, or another broker if there is only one replica. Otherwise
// the partitions, from 0 on, get these replicas, of which the first leads. The fault takes effect once the new leaders
// serve clients and the former ones reject them. It needs two brokers and Kafka 2.4.
func (k *Kafka) MoveLeaders(topic string, placements ...[]int) Fault {
	k.requireOwn("MoveLeaders")
	return k.withErrors("every partition gets another leader", k.control.MoveLeaders(topic, placements...))
}

// MoveCoordinator returns a one-shot fault: another broker becomes the coordinator of a group, and of the groups that
// share its partition of __consumer_offsets. It takes effect once the new coordinator has loaded the group and the former
// one rejects its requests. It needs two brokers and Kafka 2.4.
func (k *Kafka) MoveCoordinator(group string) Fault {
	k.requireOwn("MoveCoordinator")
	f := k.withErrors(fmt.Sprintf("the coordinator of group %q moves", group), k.control.MoveCoordinator(group))
	f.ofBroker = true
	return f
}
