package e2e

import (
	"context"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// Takes 20 messages a second until it is ended, and prints them for retention/slow.py: CROCKET_E2E_SLOW_TOPIC, CROCKET_E2E_SLOW_GROUP.
func TestSlowConsumer(t *testing.T) {
	topic := os.Getenv("CROCKET_E2E_SLOW_TOPIC")
	if topic == "" {
		t.Skip("only for parts/retention.sh")
	}
	var turn sync.Mutex
	startConsumer(t, os.Getenv("CROCKET_E2E_SLOW_GROUP"), topic, consumer.MessageSelector{},
		func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			turn.Lock()
			defer turn.Unlock()
			for _, message := range messages {
				fmt.Printf("got %d %s\n", time.Now().UnixMilli(), message.Body)
				time.Sleep(50 * time.Millisecond)
			}
			return consumer.ConsumeSuccess, nil
		}, consumer.WithPullBatchSize(4), consumer.WithPullThresholdForQueue(8))
	fmt.Println("started")
	time.Sleep(10 * time.Minute)
}
