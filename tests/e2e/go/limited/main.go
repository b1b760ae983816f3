// Push consumers for the part "rate". Arguments: the name server, and groups as NAME:MEMBERS:TOPIC.
// Prints "ready", then for each message its group, the time, its number of retries and its body.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
)

func start(group, topic string, number int) error {
	member, err := rocketmq.NewPushConsumer(consumer.WithNameServer([]string{os.Args[1]}), consumer.WithGroupName(group),
		consumer.WithInstance(fmt.Sprint(group, "-", number)), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err != nil {
		return err
	}
	err = member.Subscribe(topic, consumer.MessageSelector{}, func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, message := range messages {
			fmt.Println(group, time.Now().UnixMilli(), message.ReconsumeTimes, string(message.Body))
		}
		return consumer.ConsumeSuccess, nil
	})
	if err != nil {
		return err
	}
	return member.Start()
}

func main() {
	for _, argument := range os.Args[2:] {
		parts := strings.Split(argument, ":")
		members, err := strconv.Atoi(parts[1])
		for number := 0; err == nil && number < members; number++ {
			err = start(parts[0], parts[2], number)
		}
		if err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println("ready")
	time.Sleep(10 * time.Minute)
}
