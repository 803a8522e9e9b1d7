// Command tour runs the cases of ../README.md with the official Go client.
package main

import (
	"context"
	"fmt"
	"iter"
	"os"
	"slices"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
)

var background = context.Background()

// A tour holds the prefix of all topic and group names, and one producer for all topics.
type tour struct {
	endpoints, name string
	producer        rmq.Producer
}

var cases = []struct {
	name string
	run  func(*tour)
}{
	{"receive", (*tour).receive},
	{"invisible", (*tour).invisible},
	{"refused", (*tour).refused},
	{"held", (*tour).held},
	{"filter", (*tour).filter},
	{"fifo", (*tour).fifo},
	{"delay", (*tour).delay},
	{"transaction", (*tour).transaction},
	{"push", (*tour).push},
	{"slow", (*tour).slow},
	{"failover", (*tour).failover},
	{"spread", (*tour).spread},
	{"groups", (*tour).groups},
}

// main takes the endpoints, a name and, optionally, the cases to run.
func main() {
	os.Setenv("rocketmq.client.logRoot", os.TempDir())
	rmq.ResetLogger()

	t := &tour{endpoints: os.Args[1], name: os.Args[2]}
	if reason := limited(t.start); reason != nil {
		fmt.Fprintln(os.Stderr, reason)
		os.Exit(1)
	}
	status := 0
	for _, c := range cases {
		if chosen := os.Args[3:]; len(chosen) > 0 && !slices.Contains(chosen, c.name) {
			continue
		}
		if reason := limited(func() { c.run(t) }); reason != nil {
			fmt.Printf("failed %s: %v\n", c.name, reason)
			status = 1
			continue
		}
		fmt.Println("ok", c.name)
	}
	os.Exit(status)
}

// limited calls run with a timeout and returns its panic value. The client itself waits indefinitely for its first settings.
func limited(run func()) any {
	end := make(chan any, 1)
	go func() {
		defer func() { end <- recover() }()
		run()
	}()
	select {
	case reason := <-end:
		return reason
	case <-time.After(8 * time.Minute):
		return "not over after eight minutes"
	}
}

// check panics on an error, which ends the current case.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func fail(format string, args ...any) { panic(fmt.Errorf(format, args...)) }

// start starts a producer that commits every transaction that the broker checks.
func (t *tour) start() {
	commit := func(*rmq.MessageView) rmq.TransactionResolution { return rmq.COMMIT }
	producer, err := rmq.NewProducer(t.config(""),
		rmq.WithTopics(t.name+"-normal", t.name+"-fifo", t.name+"-delay", t.name+"-transaction"),
		rmq.WithTransactionChecker(&rmq.TransactionChecker{Check: commit}))
	check(err)
	check(producer.Start())
	t.producer = producer
}

func (t *tour) config(group string) *rmq.Config {
	return &rmq.Config{
		Endpoint:      t.endpoints,
		ConsumerGroup: t.name + "-" + group,
		Credentials:   &credentials.SessionCredentials{},
	}
}

// message builds a message. The tag separates the messages of cases that share a topic.
func (t *tour) message(topic, tag, body string) *rmq.Message {
	message := &rmq.Message{Topic: t.name + "-" + topic, Body: []byte(body)}
	message.SetTag(tag)
	return message
}

func (t *tour) send(message *rmq.Message) {
	_, err := t.producer.Send(background, message)
	check(err)
}

func (t *tour) simple(group, topic string, filter *rmq.FilterExpression) rmq.SimpleConsumer {
	consumer, err := rmq.NewSimpleConsumer(t.config(group),
		rmq.WithSimpleAwaitDuration(time.Second),
		rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{t.name + "-" + topic: filter}))
	check(err)
	check(consumer.Start())
	return consumer
}

// receive waits for the first messages and acknowledges none.
func receive(consumer rmq.SimpleConsumer, count int32) []*rmq.MessageView {
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); {
		views, err := consumer.Receive(background, count, 10*time.Second)
		if status, ok := rmq.AsErrRpcStatus(err); ok && status.Code == int32(v2.Code_MESSAGE_NOT_FOUND) {
			continue
		}
		check(err)
		return views
	}
	panic("nothing arrived")
}

// refusal asserts that err has this code.
func refusal(err error, code v2.Code) {
	if status, ok := rmq.AsErrRpcStatus(err); !ok || status.Code != int32(code) {
		fail("%v, not %v", err, code)
	}
}

// take receives and acknowledges messages until it has count of them or the limit expires.
func take(consumer rmq.SimpleConsumer, count int, limit time.Duration) (taken []*rmq.MessageView) {
	for end := time.Now().Add(limit); len(taken) < count && time.Now().Before(end); {
		views, err := consumer.Receive(background, 32, 10*time.Second)
		if status, ok := rmq.AsErrRpcStatus(err); ok && status.Code == int32(v2.Code_MESSAGE_NOT_FOUND) {
			continue
		}
		check(err)
		for _, view := range views {
			check(consumer.Ack(background, view))
		}
		taken = append(taken, views...)
	}
	return taken
}

// staysAway asserts that nothing is redelivered. It waits longer than the invisible duration that take uses.
func staysAway(consumer rmq.SimpleConsumer) {
	for _, view := range take(consumer, 1, 12*time.Second) {
		fail("%s was redelivered after its ack", view.GetBody())
	}
}

// gets waits for the whole limit, so that it also detects unwanted messages.
func (t *tour) gets(wanted []string, group, topic string, filter *rmq.FilterExpression, limit time.Duration) {
	consumer := t.simple(group, topic, filter)
	defer consumer.GracefulStop()
	var arrived []string
	for _, view := range take(consumer, len(wanted)+1, limit) {
		arrived = append(arrived, string(view.GetBody()))
	}
	compare(arrived, wanted)
}

func compare(arrived, wanted []string) {
	slices.Sort(arrived)
	slices.Sort(wanted)
	if !slices.Equal(arrived, wanted) {
		fail("%q arrived, not %q", arrived, wanted)
	}
}

// refuses reports whether a listener should fail this delivery: the first attempt of message 7.
func refuses(view *rmq.MessageView) bool {
	return string(view.GetBody()) == "7" && view.GetDeliveryAttempt() == 1
}

// listen returns a channel of a push consumer's messages.
func (t *tour) listen(group, topic string, filter *rmq.FilterExpression) <-chan rmq.MessageView {
	views := make(chan rmq.MessageView, 10_000)
	consume := func(view *rmq.MessageView) rmq.ConsumerResult {
		// Send a copy, because the client updates the original's attempt count for FIFO messages.
		views <- *view
		if refuses(view) {
			return rmq.FAILURE
		}
		return rmq.SUCCESS
	}
	t.consume(group, topic, filter, consume)
	return views
}

// consume starts a push consumer. It runs until the program exits, because stopping it takes as long as a poll.
func (t *tour) consume(group, topic string, filter *rmq.FilterExpression,
	consume func(*rmq.MessageView) rmq.ConsumerResult) {
	consumer, err := rmq.NewPushConsumer(t.config(group),
		rmq.WithPushSubscriptionExpressions(map[string]*rmq.FilterExpression{t.name + "-" + topic: filter}),
		rmq.WithPushMessageListener(&rmq.FuncMessageListener{Consume: consume}))
	check(err)
	check(consumer.Start())
}

// within yields messages until the limit expires.
func within(limit time.Duration, views <-chan rmq.MessageView) iter.Seq[*rmq.MessageView] {
	return func(yield func(*rmq.MessageView) bool) {
		for end := time.After(limit); ; {
			select {
			case view := <-views:
				if !yield(&view) {
					return
				}
			case <-end:
				return
			}
		}
	}
}
