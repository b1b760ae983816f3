// A member of a group until SIGTERM, with the arguments and the output of filter-client's BusyMember.java.
package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

func handle(ctx context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	for _, message := range messages {
		line, _, _ := bytes.Cut(message.Body, []byte("\n"))
		number, _ := strconv.Atoi(string(line))
		fmt.Println(os.Args[3], message.Queue.QueueId, message.QueueOffset, number)
		ms, _ := strconv.Atoi(os.Args[map[bool]int{false: 4, true: 5}[number%200 == 0]])
		time.Sleep(time.Duration(ms) * time.Millisecond)
	}
	return consumer.ConsumeSuccess, nil
}

func main() {
	rlog.SetLogLevel("fatal")
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGTERM)
	member, err := rocketmq.NewPushConsumer(consumer.WithNameServer([]string{os.Args[1]}), consumer.WithGroupName(os.Args[2]),
		consumer.WithInstance(os.Args[3]), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err == nil {
		err = member.Subscribe(os.Args[2], consumer.MessageSelector{}, handle)
	}
	if err == nil {
		err = member.Start()
	}
	if err == nil {
		<-ended
		err = member.Shutdown()
	}
	if err != nil {
		log.Fatal(err)
	}
}
