// Order: messages with the same sharding key arrive in the order in which they were sent.
package main

import (
	"context"
	"fmt"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

var server = []string{"127.0.0.1:9876"}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	rlog.SetLogLevel("error")
	p, err := rocketmq.NewProducer(producer.WithNameServer(server), producer.WithQueueSelector(byKey(8)))
	must(err)
	must(p.Start())
	for _, step := range []string{"created", "paid", "shipped"} {
		for _, order := range []string{"order-1", "order-2"} {
			_, err = p.SendSync(context.Background(), primitive.NewMessage("go-order", []byte(step)).WithShardingKey(order))
			must(err)
		}
	}

	handled := make(chan bool)
	c, err := rocketmq.NewPushConsumer(consumer.WithNameServer(server), consumer.WithGroupName("go-order-readers"),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset), consumer.WithConsumerOrder(true))
	must(err)
	must(c.Subscribe("go-order", consumer.MessageSelector{},
		func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			for _, message := range messages {
				fmt.Println(message.GetShardingKey(), string(message.Body))
				handled <- true
			}
			return consumer.ConsumeSuccess, nil
		}))
	must(c.Start())
	for i := 0; i < 6; i++ {
		<-handled
	}
	must(c.Shutdown())
	must(p.Shutdown())
}
