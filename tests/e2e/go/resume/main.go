// Consumes the topic "jobs" in one group for each kind of filter.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

func consume(group string, selector consumer.MessageSelector) {
	c, err := rocketmq.NewPushConsumer(consumer.WithNameServer([]string{os.Getenv("NAMESRV_ADDR")}), consumer.WithGroupName(group))
	must(err)
	must(c.Subscribe("jobs", selector, func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		fmt.Println("got", group, string(messages[0].Body))
		return consumer.ConsumeSuccess, nil
	}))
	must(c.Start())
}

func main() {
	rlog.SetLogLevel("error")
	consume("go-all", consumer.MessageSelector{})
	consume("go-tag", consumer.MessageSelector{Type: consumer.TAG, Expression: "Aa"})
	consume("go-sql", consumer.MessageSelector{Type: consumer.SQL92, Expression: "TAGS = 'Aa'"})
	select {}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
