// Rate measures how fast one client of NATS JetStream sends or receives. ../../client/rate.c does the same with libcrocket and
// ../kafka/KafkaRate.java with Kafka's client; all take the same arguments and print the same line of JSON.
//
// A topic is a number of streams, since each has a lock of its own. Arguments beyond those of rate.c: address=URL, streams=8, and
// kind=create with replicas=1, which makes the streams as soon as the servers can, and sends a message to each.
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/synadia-io/orbit.go/jetstreamext"
)

type arguments map[string]string

func (a arguments) text(name, otherwise string) string {
	if value, ok := a[name]; ok {
		return value
	}
	return otherwise
}

func (a arguments) number(name string, otherwise int64) int64 {
	n, err := strconv.ParseInt(a.text(name, fmt.Sprint(otherwise)), 10, 64)
	if err != nil {
		die(err)
	}
	return n
}

func (a arguments) seconds(name, otherwise string) time.Duration {
	d, err := time.ParseDuration(a.text(name, otherwise) + "s")
	if err != nil {
		die(err)
	}
	return d
}

func die(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

var free chan int     // slots of messages that are not in flight
var begun []time.Time // of each slot

// acked: the body of a message begins with the number of its slot.
func acked(_ jetstream.JetStream, m *nats.Msg, _ *jetstream.PubAck) {
	slot := int(binary.LittleEndian.Uint32(m.Data))
	ended(1, begun[slot])
	free <- slot
}

func refused(_ jetstream.JetStream, m *nats.Msg, err error) {
	fails(err)
	free <- int(binary.LittleEndian.Uint32(m.Data))
}

func connect(a arguments, options ...jetstream.JetStreamOpt) jetstream.JetStream {
	c, err := nats.Connect(a.text("address", nats.DefaultURL))
	if err != nil {
		die(err)
	}
	js, err := jetstream.New(c, options...)
	if err != nil {
		die(err)
	}
	return js
}

// persist repeats a request until the servers have elected their leaders. Before that they refuse it or do not respond.
func persist(request func(context.Context) error) {
	for end := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		err := request(ctx)
		cancel()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			die(err)
		}
	}
}

func create(js jetstream.JetStream, streams []string, replicas int) {
	var all sync.WaitGroup
	for _, name := range streams {
		all.Go(func() {
			stream := jetstream.StreamConfig{Name: name, Subjects: []string{name}, Replicas: replicas, AllowBatchPublish: true}
			persist(func(ctx context.Context) error { _, err := js.CreateStream(ctx, stream); return err })
			persist(func(ctx context.Context) error { _, err := js.Publish(ctx, name, nil); return err })
		})
	}
	all.Wait()
}

func sendAndWait(js jetstream.JetStream, streams []string, body []byte) {
	for i := 0; ; i++ {
		from := time.Now()
		if _, err := js.Publish(context.Background(), streams[i%len(streams)], body); err != nil {
			fails(err)
		} else {
			ended(1, from)
		}
	}
}

func sendOn(js jetstream.JetStream, streams []string, size, under int) {
	messages := make([]*nats.Msg, under)
	free, begun = make(chan int, under), make([]time.Time, under)
	for i := range messages {
		messages[i] = &nats.Msg{Data: make([]byte, max(size, 4))}
		binary.LittleEndian.PutUint32(messages[i].Data, uint32(i))
		free <- i
	}
	for i := 0; ; i++ {
		slot := <-free
		m := messages[slot]
		m.Subject, begun[slot] = streams[i%len(streams)], time.Now()
		if _, err := js.PublishMsgAsync(m); err != nil {
			refused(js, m, err)
		}
	}
}

// sendBatches has one response for each `batch` messages of a stream: JetStream's way for the highest rates. A latency is that of the
// first message which a response acknowledges.
func sendBatches(js jetstream.JetStream, stream string, size, under, batch int) {
	publisher, err := jetstreamext.NewFastPublisher(js, jetstreamext.WithFastPublisherErrorHandler(fails),
		jetstreamext.FastPublishFlowControl{Flow: uint16(batch), MaxOutstandingAcks: uint16(max(1, under/batch))})
	if err != nil {
		die(err)
	}
	body := make([]byte, size)
	var sentAt [1 << 16]time.Time
	for sent, last := uint16(0), uint64(0); ; sent++ {
		sentAt[sent] = time.Now()
		ack, err := publisher.Add(stream, body)
		if err != nil {
			die(err)
		}
		if ack.AckSequence > last {
			ended(int64(ack.AckSequence-last), sentAt[uint16(last)])
			last = ack.AckSequence
		}
	}
}

var epoch = time.Now()

// sendPaced begins each body with the time of its send. Go's own timers would send in bursts, once a millisecond.
func sendPaced(js jetstream.JetStream, streams []string, size int, rate int64) {
	for i, due := 0, time.Now(); ; i, due = i+1, due.Add(time.Second/time.Duration(rate)) {
		if early := time.Until(due); early > 0 {
			pause := syscall.NsecToTimespec(early.Nanoseconds())
			syscall.Nanosleep(&pause, nil)
		}
		body := make([]byte, max(size, 8))
		binary.LittleEndian.PutUint64(body, uint64(time.Since(epoch)))
		if _, err := js.PublishAsync(streams[i%len(streams)], body); err != nil {
			fails(err)
		}
	}
}

// consume creates all consumers before the first one fetches: the responses would wait behind its messages.
func consume(js jetstream.JetStream, streams []string, config jetstream.ConsumerConfig, newHandler func() jetstream.MessageHandler) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	config.InactiveThreshold = 15 * time.Second
	consumers := make([]jetstream.Consumer, len(streams))
	var all sync.WaitGroup
	for i, stream := range streams {
		all.Go(func() {
			var err error
			if consumers[i], err = js.CreateConsumer(ctx, stream, config); err != nil {
				die(err)
			}
		})
	}
	all.Wait()
	for _, consumer := range consumers {
		if _, err := consumer.Consume(newHandler(), jetstream.PullMaxMessages(5000)); err != nil {
			die(err)
		}
	}
}

// pop acknowledges each message. Only a durable consumer has the replicas of its stream, as the acknowledgments of the other brokers do.
func pop(js jetstream.JetStream, streams []string) {
	config := jetstream.ConsumerConfig{Durable: fmt.Sprint("rate-", os.Getpid()), AckPolicy: jetstream.AckExplicitPolicy}
	consume(js, streams, config, func() jetstream.MessageHandler {
		return func(m jetstream.Msg) {
			if err := m.Ack(); err != nil {
				fails(err)
			} else {
				ended(1, time.Time{})
			}
		}
	})
}

// receive acknowledges a message in a hundred, and with it those before, as other clients commit an offset now and then.
func receive(js jetstream.JetStream, streams []string, timed bool) {
	consume(js, streams, jetstream.ConsumerConfig{AckPolicy: jetstream.AckAllPolicy, MaxAckPending: -1}, func() jetstream.MessageHandler {
		n := 0
		return func(m jetstream.Msg) {
			if n++; n%100 == 0 {
				m.Ack()
			}
			if len(m.Data()) == 0 { // from kind=create
				return
			}
			var sent time.Time
			if timed {
				sent = epoch.Add(time.Duration(binary.LittleEndian.Uint64(m.Data())))
			}
			ended(1, sent)
		}
	})
}

func main() {
	a := arguments{}
	for _, argument := range os.Args[1:] {
		name, value, _ := strings.Cut(argument, "=")
		a[name] = value
	}
	size, under, batch := int(a.number("size", 1024)), int(a.number("under", 32)), int(a.number("batch", 1))
	var streams []string
	for i := range a.number("streams", 8) {
		streams = append(streams, fmt.Sprint(a["topic"], "-", i))
	}
	switch kind := a.text("kind", "sync"); {
	case kind == "create":
		create(connect(a), streams, int(a.number("replicas", 1)))
		fmt.Println("{}")
		return
	case kind == "pop":
		pop(connect(a), streams)
	case kind == "receive":
		for range a.number("groups", 1) {
			go receive(connect(a), streams, false) // on one connection their fetches would exceed the server's max_pending
		}
	case kind == "e2e":
		js := connect(a, jetstream.WithPublishAsyncErrHandler(func(_ jetstream.JetStream, _ *nats.Msg, err error) { fails(err) }))
		receive(js, streams, true)
		go sendPaced(js, streams, size, a.number("rate", 5000))
	case kind == "async" && batch > 1:
		js := connect(a)
		for _, stream := range streams {
			go sendBatches(js, stream, size, under/len(streams), batch)
		}
	case kind == "async":
		go sendOn(connect(a, jetstream.WithPublishAsyncAckHandler(acked), jetstream.WithPublishAsyncErrHandler(refused)), streams, size, under)
	default:
		js := connect(a)
		for range under {
			go sendAndWait(js, streams, make([]byte, size))
		}
	}
	measure(a)
}
