//go:build !v512

package main

import (
	"time"

	sdk "github.com/apache/rocketmq-clients/golang/v5"
)

func startConsumers(plain, ordered, simple string, job time.Duration) {
	for _, topic := range []string{plain, ordered} {
		listener := sdk.FuncMessageListener{Consume: func(message *sdk.MessageView) sdk.ConsumerResult {
			handle(message, topic, job)
			return sdk.SUCCESS
		}}
		consumer, err := sdk.NewPushConsumer(server(topic), sdk.WithPushMessageListener(&listener), sdk.WithPushSubscriptionExpressions(all(topic)))
		must(err)
		must(consumer.Start())
	}
	startSimple(simple, 0, sdk.WithSimpleAwaitDuration(20*time.Second), sdk.WithSimpleSubscriptionExpressions(all(plain)))
}
