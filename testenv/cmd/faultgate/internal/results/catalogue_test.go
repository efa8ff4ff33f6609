package results

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCaseIsFoundByItsFormerName(t *testing.T) {
	cases := Catalogue{{Case: "kafkaclients/leader-killed/sarama"}, {Case: "kafkatest/bootstrap-cut/franz-go"}, {Case: "kafkatest/leader-killed/franz-go"}}
	require.Equal(t, cases[1:2], cases.Matching(regexp.MustCompile("^kafkametadata/seed-cut$")))
	require.Equal(t, cases[1:2], cases.Matching(regexp.MustCompile("bootstrap-cut")))
	require.Empty(t, cases.Matching(regexp.MustCompile("^$")))
	require.Equal(t, cases[2:], cases.Matching(regexp.MustCompile("^kafkametadata/leader-moved$")))
	require.Equal(t, cases[2:], cases.Matching(regexp.MustCompile("^kafkaclients/leader-killed/franz-go$")))
	require.Equal(t, cases[:1], cases.Matching(regexp.MustCompile("kafkaclients/leader-killed")))
}
