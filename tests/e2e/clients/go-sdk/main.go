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

func all(topic string) map[string]*sdk.FilterExpression {
	return map[string]*sdk.FilterExpression{topic: sdk.SUB_ALL}
}

func handle(message *sdk.MessageView, group string, job time.Duration) {
	fmt.Println("@ got", string(message.GetBody()), group)
	time.Sleep(job)
}

func startSimple(group string, job time.Duration, options ...sdk.SimpleConsumerOption) {
	consumer, err := sdk.NewSimpleConsumer(server(group), options...)
	must(err)
	must(consumer.Start())
	work := func(message *sdk.MessageView) {
		handle(message, group, job)
		if err := consumer.Ack(context.Background(), message); err != nil {
			fmt.Println(err)
		}
	}
	batch := int32(32)
	if job > 0 {
		batch = 1
	}
	go func() {
		for {
			messages, err := consumer.Receive(context.Background(), batch, 15*time.Second+job)
			for _, message := range messages {
				if job > 0 {
					go work(message)
				} else {
					work(message)
				}
			}
			if err != nil {
				fmt.Println(err)
				time.Sleep(200 * time.Millisecond)
			}
		}
	}()
}

func main() {
	plain, ordered, simple := os.Args[2], os.Args[3], os.Args[4]
	job, err := time.ParseDuration(os.Getenv("JOB_S") + "s")
	must(err)
	startConsumers(plain, ordered, simple, job)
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
