package main

import (
	"sort"
	"unicode/utf16"

	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// byKey gives a sharding key the queue that all other clients choose. Its value is the number of the topic's queues on all brokers:
// this client does not know pinned queues, so a send has to fail while one is missing.
type byKey int

func (count byKey) Select(message *primitive.Message, queues []*primitive.MessageQueue, _ string) *primitive.MessageQueue {
	if len(queues) != int(count) {
		return nil
	}
	sorted := append([]*primitive.MessageQueue(nil), queues...)
	sort.SliceStable(sorted, func(i, j int) bool { return sorted[i].BrokerName < sorted[j].BrokerName })
	var hash int32
	for _, unit := range utf16.Encode([]rune(message.GetShardingKey())) {
		hash = 31*hash + int32(unit)
	}
	if hash %= int32(count); hash < 0 {
		hash = -hash
	}
	return sorted[hash]
}
