// The application with Go's Remoting client (harness/applications.py).
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

func main() {
	rlog.SetLogLevel("warn")
	names, topics := strings.Split(os.Args[1], ";"), os.Args[2:4]
	user := primitive.Credentials{AccessKey: os.Getenv("ROCKETMQ_ACCESS_KEY"), SecretKey: os.Getenv("ROCKETMQ_SECRET_KEY")}
	job, err := time.ParseDuration(os.Getenv("JOB_S") + "s")
	must(err)
	var producers []rocketmq.Producer
	for i, selector := range []producer.QueueSelector{producer.NewRoundRobinQueueSelector(), byKey(24)} {
		topic := topics[i]
		c, err := rocketmq.NewPushConsumer(consumer.WithNameServer(names), consumer.WithGroupName(topic), consumer.WithCredentials(user), consumer.WithConsumerOrder(i == 1))
		must(err)
		var tags consumer.MessageSelector
		if tag := os.Getenv("TAG"); i == 0 && tag != "" {
			tags = consumer.MessageSelector{Type: consumer.TAG, Expression: tag}
		}
		must(c.Subscribe(topic, tags, func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			fmt.Println("@ got", string(messages[0].Body), topic)
			time.Sleep(job)
			if i == 0 && string(messages[0].Body) == os.Getenv("FAILS") && messages[0].ReconsumeTimes == 0 {
				return consumer.ConsumeRetryLater, nil
			}
			return consumer.ConsumeSuccess, nil
		}))
		must(c.Start())
		p, err := rocketmq.NewProducer(producer.WithNameServer(names), producer.WithGroupName(topic), producer.WithCredentials(user), producer.WithQueueSelector(selector))
		must(err)
		must(p.Start())
		producers = append(producers, p)
	}
	send := func(words []string) error {
		i := len(words) - 1
		_, err := producers[i].SendSync(context.Background(), primitive.NewMessage(topics[i], []byte(words[0])).WithShardingKey(words[i]))
		return err
	}
	fmt.Println("@ ready")
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		go func(words []string) {
			if err := send(words); err != nil {
				fmt.Println("@ failed", words[0], err)
			} else {
				fmt.Println("@ sent", words[0])
			}
		}(strings.Fields(in.Text()))
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
