package testenv

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestConclusiveFailureNamesAnUnsupportedRequest(t *testing.T) {
	const rejection = "the broker rejects OffsetCommit v1 and accepts v2 to v9"
	for _, symptom := range []Symptom{Loss, Duplicates} {
		d, _ := onKafka(t, rejection, func(e *Env, _ *Broker) {
			e.Inject(Fault{Name: "a redeployment", Apply: isReady, Bites: isReady, Met: isReady})
			e.Within("it reads each message once", time.Second, func(context.Context) error {
				return WithSymptom(symptom, errors.New("it has not"))
			})
		})
		assert.Contains(t, d.attrs["failed_checks"], `"observed":"it has not; `+rejection)
		assert.Contains(t, d.attrs["failed_checks"], `"symptom":"`+string(symptom))
	}
}
