// The application with the SDK for Go (harness/applications.py).
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	sdk "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
)

func server(group string) *sdk.Config {
	user := credentials.SessionCredentials{AccessKey: os.Getenv("ROCKETMQ_ACCESS_KEY"), AccessSecret: os.Getenv("ROCKETMQ_SECRET_KEY")}
	return &sdk.Config{Endpoint: os.Args[1], ConsumerGroup: group, Credentials: &user}
}

func main() {
	plain, ordered, simple := os.Args[2], os.Args[3], os.Args[4]
	for _, topic := range []string{plain, ordered} {
		listener := sdk.FuncMessageListener{Consume: func(message *sdk.MessageView) sdk.ConsumerResult {
			fmt.Println("@ got", string(message.GetBody()), topic)
			return sdk.SUCCESS
		}}
		consumer, err := sdk.NewPushConsumer(server(topic), sdk.WithPushMessageListener(&listener),
			sdk.WithPushSubscriptionExpressions(map[string]*sdk.FilterExpression{topic: sdk.SUB_ALL}))
		must(err)
		must(consumer.Start())
	}
	consumer, err := sdk.NewSimpleConsumer(server(simple), sdk.WithSimpleAwaitDuration(20*time.Second),
		sdk.WithSimpleSubscriptionExpressions(map[string]*sdk.FilterExpression{plain: sdk.SUB_ALL}))
	must(err)
	must(consumer.Start())
	go func() {
		for {
			messages, err := consumer.Receive(context.Background(), 32, 15*time.Second)
			for _, message := range messages {
				fmt.Println("@ got", string(message.GetBody()), simple)
				err = consumer.Ack(context.Background(), message)
			}
			if err != nil {
				fmt.Println(err)
				time.Sleep(200 * time.Millisecond)
			}
		}
	}()
	producer, err := sdk.NewProducer(server(""), sdk.WithTopics(plain, ordered))
	must(err)
	must(producer.Start())
	send := func(words []string) error {
		message := sdk.Message{Topic: plain, Body: []byte(words[0])}
		if len(words) > 1 {
			message.Topic = ordered
			message.SetMessageGroup(words[1])
		}
		_, err := producer.Send(context.Background(), &message)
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
