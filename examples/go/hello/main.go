// A first program: it sends a message, and receives it in a consumer group.
package main

import (
	"context"
	"fmt"
	"log"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

var running, stop = context.WithCancel(context.Background())

func handle(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	for _, message := range messages {
		fmt.Println("received", string(message.Body))
	}
	stop() // a service would keep running
	return consumer.ConsumeSuccess, nil
}

func main() {
	rlog.SetLogLevel("error")
	nameServers := []string{"127.0.0.1:9876"}

	p, err := rocketmq.NewProducer(producer.WithNameServer(nameServers))
	must(err)
	must(p.Start())
	defer p.Shutdown()
	message := primitive.NewMessage("go-hello", []byte("Hello, world"))
	result, err := p.SendSync(context.Background(), message)
	must(err)
	fmt.Println("sent", result.MsgID)

	c, err := rocketmq.NewPushConsumer(
		consumer.WithNameServer(nameServers),
		consumer.WithGroupName("go-hello-readers"),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset),
	)
	must(err)
	must(c.Subscribe("go-hello", consumer.MessageSelector{}, handle))
	must(c.Start())
	defer c.Shutdown()
	<-running.Done()
}
