// Consumes in order, and prints each body. Fails on "poison" until a file exists.
// Arguments: the name server, topic and group in one, the file.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

func main() {
	rlog.SetLogLevel("error")
	name, mended := os.Args[2], os.Args[3]
	handle := func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		body := string(messages[0].Body)
		if _, err := os.Stat(mended); body == "poison" && err != nil {
			time.Sleep(200 * time.Millisecond) // the client repeats it almost at once
			return consumer.SuspendCurrentQueueAMoment, nil
		}
		fmt.Println("consumed", body)
		return consumer.ConsumeSuccess, nil
	}
	c, err := rocketmq.NewPushConsumer(consumer.WithNameServer(os.Args[1:2]), consumer.WithGroupName(name), consumer.WithConsumerOrder(true))
	must(err)
	must(c.Subscribe(name, consumer.MessageSelector{Type: consumer.TAG, Expression: "wanted"}, handle))
	must(c.Start())
	select {}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
