//go:build v512

package main

import (
	"time"

	sdk "github.com/apache/rocketmq-clients/golang/v5"
)

// Release 5.1.2 (v512.mod) has only simple consumers.
func startConsumers(plain, ordered, _ string, job time.Duration) {
	for _, topic := range []string{plain, ordered} {
		startSimple(topic, job, sdk.WithAwaitDuration(20*time.Second), sdk.WithSubscriptionExpressions(all(topic)))
	}
}
