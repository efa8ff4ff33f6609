package numbered

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFormatExplainsOnlyUnhandledMessagesOfTheReferenceClient(t *testing.T) {
	for name, tt := range map[string]struct {
		senders
		want bool
	}{
		"the case sends, and only its messages are handled":  {senders{handledOwn: true}, true},
		"the first of the reference client is handled too":   {senders{handledOwn: true, handledReference: true}, true},
		"the case also feeds, and no fed message is handled": {senders{handledOwn: true, isFed: true}, true},
		"some fed messages are handled":                      {senders{handledOwn: true, handledReference: true, isFed: true}, false},
		"one of the case's messages is unhandled":            {senders{handledOwn: true, lacksOwn: true}, false},
		"the case only feeds":                                {senders{handledReference: true, isFed: true}, false},
		"nothing is handled":                                 {senders{}, false},
	} {
		assert.Equal(t, tt.want, tt.mayRejectReference(), name)
	}
}
