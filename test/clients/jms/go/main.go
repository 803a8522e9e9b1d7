// Runs the cases of ../README.md with go-amqp and its default options.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/Azure/go-amqp"
)

// A client is one case's session. Its methods panic on an error, which fails the case.
type client struct {
	ctx     context.Context
	session *amqp.Session
}

var cases = map[string]func(client, string){
	"queue": queue, "topic": topic, "selector": selector, "redelivery": redelivery, "request": request,
}

func main() {
	brokers := strings.Split(os.Getenv("CLIENTS_AMQP"), ",")
	status := 0
	for n, name := range os.Args[1:] {
		if failure := run(brokers[n%len(brokers)], name); failure != nil {
			fmt.Printf("failed %s: %v\n", name, failure)
			status = 1
		} else {
			fmt.Println("ok", name)
		}
	}
	os.Exit(status)
}

func run(broker, name string) (failure any) {
	defer func() { failure = recover() }()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	connection := must(amqp.Dial(ctx, "amqp://"+broker, nil))
	defer connection.Close()
	cases[name](client{ctx, must(connection.NewSession(ctx, nil))}, os.Getenv("CLIENTS_PREFIX")+"-"+name)
	return nil
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func equal[T comparable](expected, actual T) {
	if expected != actual {
		panic(fmt.Sprintf("expected %v, got %v", expected, actual))
	}
}

func text(body string) *amqp.Message {
	return amqp.NewMessage([]byte(body))
}

func (c client) send(address string, messages ...*amqp.Message) {
	sender := must(c.session.NewSender(c.ctx, address, nil))
	for _, message := range messages {
		check(sender.Send(c.ctx, message, nil))
	}
	check(sender.Close(c.ctx))
}

func (c client) open(address string, options *amqp.ReceiverOptions) *amqp.Receiver {
	return must(c.session.NewReceiver(c.ctx, address, options))
}

// accept checks the next message's body, and acknowledges the message.
func (c client) accept(receiver *amqp.Receiver, body string) *amqp.Message {
	message := must(receiver.Receive(c.ctx, nil))
	equal(body, string(message.GetData()))
	check(receiver.AcceptMessage(c.ctx, message))
	return message
}

// The addresses in go-amqp's examples start with a slash.
func queue(c client, name string) {
	address := "/" + name + "/ann@shop"
	receiver := c.open(address, nil)
	c.send(address, text("a"), text("b"))
	c.accept(receiver, "a")
	c.accept(receiver, "b")
}

func topic(c client, name string) {
	options := &amqp.ReceiverOptions{SourceCapabilities: []string{"topic"}}
	first, second := c.open(name, options), c.open(name, options)
	c.send(name, text("m"))
	c.accept(first, "m")
	c.accept(second, "m")
}

func selector(c client, name string) {
	receiver := c.open(name, &amqp.ReceiverOptions{Filters: []amqp.LinkFilter{amqp.NewSelectorFilter("n = 7")}})
	for _, value := range []any{"7", int64(6), int32(7)} {
		message := text(fmt.Sprintf("%T", value))
		message.ApplicationProperties = map[string]any{"n": value}
		c.send(name, message)
	}
	c.accept(receiver, "int32")
}

func redelivery(c client, name string) {
	receiver := c.open(name, nil)
	c.send(name, text("m"))
	check(receiver.ModifyMessage(c.ctx, must(receiver.Receive(c.ctx, nil)), &amqp.ModifyMessageOptions{DeliveryFailed: true}))
	equal(1, c.accept(receiver, "m").Header.DeliveryCount)
}

func request(c client, name string) {
	requests, replies := c.open(name, nil), c.open("", &amqp.ReceiverOptions{DynamicAddress: true})
	message, replyTo := text("ping"), replies.Address()
	message.Properties = &amqp.MessageProperties{ReplyTo: &replyTo}
	c.send(name, message)
	c.send(*c.accept(requests, "ping").Properties.ReplyTo, text("pong"))
	c.accept(replies, "pong")
}
