"""Runs the cases of ../README.md with the official Python client.

Usage: tour.py ENDPOINTS NAME [CASE...]
"""

import faulthandler
import os
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import wait
from contextlib import contextmanager
from itertools import islice

# The client writes its log under the home directory as soon as it is imported.
home = tempfile.TemporaryDirectory()
os.environ["HOME"] = home.name

from rocketmq import (
    ClientConfiguration,
    ConsumeResult,
    Credentials,
    FilterExpression,
    Message,
    MessageListener,
    Producer,
    PushConsumer,
    SimpleConsumer,
    TransactionChecker,
    TransactionResolution,
)
from rocketmq.grpc_protocol import FilterType

ENDPOINTS, NAME, *CHOSEN = sys.argv[1:]
CONFIGURATION = ClientConfiguration(ENDPOINTS, Credentials())
NORMAL = f"{NAME}-normal"
FIFO = f"{NAME}-fifo"
DELAY = f"{NAME}-delay"
TRANSACTION = f"{NAME}-transaction"


@contextmanager
def running(client):
    client.startup()
    try:
        yield client
    finally:
        client.shutdown()


def producer(topic: str, checker: TransactionChecker | None = None):
    # A producer receives transaction checks for the topics that it declares at startup.
    return running(Producer(CONFIGURATION, [topic], checker))


def simple_consumer(group: str, topic: str, expression="*", kind=FilterType.TAG):
    subscription = {topic: FilterExpression(expression, kind)}
    return running(
        SimpleConsumer(CONFIGURATION, f"{NAME}-{group}", subscription, await_duration=2)
    )


def push_consumer(group: str, topic: str, listener: MessageListener, tag="*"):
    subscription = {topic: FilterExpression(tag)}
    return running(
        PushConsumer(CONFIGURATION, f"{NAME}-{group}", listener, subscription)
    )


def message(topic: str, body: str, **attributes) -> Message:
    made = Message()
    made.topic = topic
    made.body = body.encode()
    for name, value in attributes.items():
        setattr(made, name, value)
    return made


def bodies(messages: Iterable[Message]) -> list[str]:
    return [each.body.decode() for each in messages]


def arriving(
    consumer: SimpleConsumer, seconds: float, invisible=10
) -> Iterator[Message]:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        yield from consumer.receive(32, invisible)


def acknowledged(consumer: SimpleConsumer, seconds: float) -> Iterator[Message]:
    for each in arriving(consumer, seconds):
        consumer.ack(each)
        yield each


def wait_until(condition: Callable[[], bool], seconds: float) -> None:
    end = time.monotonic() + seconds
    while not condition() and time.monotonic() < end:
        time.sleep(0.1)


class Listener(MessageListener):
    """Records every attempt, and fails the first attempt of the message whose body is `failing`."""

    def __init__(self, failing: str | None = None):
        self.failing = failing
        self.messages: list[Message] = []

    def consume(self, message: Message) -> ConsumeResult:
        self.messages.append(message)
        if message.body.decode() != self.failing:
            return ConsumeResult.SUCCESS
        self.failing = None
        return ConsumeResult.FAILURE


class Committer(TransactionChecker):
    def __init__(self):
        self.checked: list[Message] = []

    def check(self, message: Message) -> TransactionResolution:
        self.checked.append(message)
        return TransactionResolution.COMMIT


def receive():
    def content(each: Message):
        return each.body, each.tag, sorted(each.keys), sorted(each.properties.items())

    with (
        producer(NORMAL) as sender,
        simple_consumer("receive", NORMAL, "receive") as consumer,
    ):
        sent = []
        for number in range(20):
            made = message(NORMAL, f"receive {number}", tag="receive")
            # Assigning to `keys` adds a key instead of replacing the existing ones.
            made.keys = f"key-{number}"
            made.keys = "Schlüssel"
            made.add_property("number", str(number))
            made.add_property("colour", "grün")
            sender.send(made)
            sent.append(content(made))
        arrived = list(islice(acknowledged(consumer, 20), 20))
        contents = sorted(map(content, arrived))
        assert contents == sorted(sent), f"not what was sent: {contents}"
        attempts = {each.delivery_attempt for each in arrived}
        assert attempts == {1}, f"attempts {attempts}"
        again = bodies(arriving(consumer, 12))
        assert not again, f"acknowledged, but was redelivered: {again}"


def invisible():
    with (
        producer(NORMAL) as sender,
        simple_consumer("invisible", NORMAL, "invisible") as consumer,
    ):
        sender.send(message(NORMAL, "invisible", tag="invisible"))
        first = next(arriving(consumer, 20, invisible=60), None)
        assert first, "did not come"
        changed = time.monotonic()
        consumer.change_invisible_duration(first, 10)
        second = next(acknowledged(consumer, 30), None)
        waited = time.monotonic() - changed
        assert second, "did not come again"
        assert waited >= 9, f"was redelivered after {waited:.1f} s"
        assert second.delivery_attempt == 2, f"attempt {second.delivery_attempt}"
        assert not list(arriving(consumer, 12)), "acknowledged, but was redelivered"


def refused():
    def fails(reason: str, call: Callable, *arguments):
        try:
            call(*arguments)
        except Exception as error:
            assert reason in str(error), f"failed for another reason: {error}"
        else:
            raise AssertionError(f"taken, though {reason}")

    with (
        producer(NORMAL) as sender,
        simple_consumer("refused", NORMAL, "refused") as consumer,
    ):
        sender.send(message(NORMAL, "refused", tag="refused"))
        late = next(arriving(consumer, 20))
        time.sleep(11)
        fails("INVALID_RECEIPT_HANDLE", consumer.ack, late)
        again = next(arriving(consumer, 20))
        assert again.delivery_attempt == 2, f"attempt {again.delivery_attempt}"
        too_large = "the invisibleTime is too large"
        fails(too_large, consumer.change_invisible_duration, again, 13 * 3600)
        consumer.ack(again)
        fails("the invisibleTime is too small", consumer.receive, 1, 9)
        assert not list(arriving(consumer, 12)), "acknowledged, but was redelivered"


def held():
    with producer(FIFO) as sender, simple_consumer("held", FIFO, "held") as consumer:
        for number in range(20):
            sender.send(message(FIFO, str(number), tag="held", message_group="one"))
        first = []
        wait_until(lambda: first.extend(consumer.receive(3, 10)) or first, 20)
        for each in first[1:]:
            consumer.ack(each)
        arrived = bodies(first) + bodies(islice(acknowledged(consumer, 30), 18))
    wanted = [str(number) for number in [0, 1, 2, 0, *range(3, 20)]]
    assert arrived == wanted, f"arrived: {arrived}"


def filter():
    with (
        producer(NORMAL) as sender,
        simple_consumer("filter", NORMAL, "a || b") as by_tag,
        simple_consumer("filter-sql", NORMAL, "n > 5", FilterType.SQL) as by_number,
    ):
        for number in range(12):
            made = message(NORMAL, str(number), tag="abc"[number % 3])
            made.add_property("n", str(number))
            sender.send(made)
        tagged = sorted(map(int, bodies(acknowledged(by_tag, 8))))
        assert tagged == [0, 1, 3, 4, 6, 7, 9, 10], f"a || b: {tagged}"
        numbered = sorted(map(int, bodies(acknowledged(by_number, 8))))
        assert numbered == [6, 7, 8, 9, 10, 11], f"n > 5: {numbered}"


def fifo():
    groups = {group: [f"{group} {n}" for n in range(20)] for group in ("a", "b", "c")}
    listener = Listener(failing="b 5")
    with producer(FIFO) as sender, push_consumer("fifo", FIFO, listener, "fifo"):
        for turn in zip(*groups.values()):
            for body in turn:
                sender.send(message(FIFO, body, tag="fifo", message_group=body[0]))
        wait_until(lambda: len(listener.messages) >= 61, 60)
    groups["b"].insert(5, "b 5")
    for group, wanted in groups.items():
        arrived = bodies(each for each in listener.messages if each.message_group == group)
        assert arrived == wanted, f"arrived: {arrived}"


def delay():
    with producer(DELAY) as sender, simple_consumer("delay", DELAY) as consumer:
        due = int(time.time()) + 5
        sender.send(message(DELAY, "kept", delivery_timestamp=due))
        receipt = sender.send(message(DELAY, "recalled", delivery_timestamp=due))
        sender.recall_message(DELAY, receipt.recall_handle)
        arrived = list(acknowledged(consumer, 15))
    assert bodies(arrived) == ["kept"], f"arrived: {bodies(arrived)}"
    late = arrived[0].decode_message_timestamp / 1000 - due
    assert 0 <= late <= 5, f"arrived {late:.1f} s after it was due"


def transaction():
    checker = Committer()
    with (
        producer(TRANSACTION, checker) as sender,
        simple_consumer("transaction", TRANSACTION) as consumer,
    ):
        committed, rolled_back, left_open = (
            sender.begin_transaction() for _ in range(3)
        )
        sender.send(message(TRANSACTION, "left open"), left_open)
        sender.send(message(TRANSACTION, "rolled back"), rolled_back)
        sender.send(message(TRANSACTION, "committed"), committed)
        rolled_back.rollback()
        committed.commit()
        arrived = sorted(bodies(acknowledged(consumer, 25)))
    assert arrived == ["committed", "left open"], f"arrived: {arrived}"
    checked = bodies(checker.checked)
    assert checked == ["left open"], f"checked: {checked}"


def push():
    listener = Listener(failing="50")
    with (
        producer(NORMAL) as sender,
        push_consumer("push", NORMAL, listener, "push"),
    ):
        for number in range(100):
            sender.send(message(NORMAL, str(number), tag="push"))
        wait_until(lambda: len(listener.messages) >= 101, 60)
    arrived = sorted((int(each.body), each.delivery_attempt) for each in listener.messages)
    wanted = sorted([(number, 1) for number in range(100)] + [(50, 2)])
    assert arrived == wanted, f"arrived, with their attempts: {arrived}"


def steady(tag: str, count: int, lines: dict[int, str]) -> list[int]:
    """Sends 50 messages per second, and prints the cues.

    Waits until all acknowledged messages arrive, and returns those that were not acknowledged.
    """
    listener = Listener()
    with (
        producer(NORMAL) as sender,
        push_consumer(tag, NORMAL, listener, tag),
    ):
        sends = {}
        start = time.monotonic()
        for number in range(count):
            time.sleep(max(0, start + number / 50 - time.monotonic()))
            if number in lines:
                print(lines[number])
            body = str(number)
            sends[body] = sender.send_async(message(NORMAL, body, tag=tag))
        done, _ = wait(sends.values(), 20)
        stored = {
            body
            for body, sent in sends.items()
            if sent in done and not sent.exception()
        }
        # Messages that a killed leader had just leased are redelivered after 60 s.
        wait_until(lambda: stored <= set(bodies(listener.messages)), 90)
    lost = stored - set(bodies(listener.messages))
    assert not lost, f"acknowledged, but did not come: {sorted(lost, key=int)}"
    return [int(body) for body in sends if body not in stored]


def failover():
    refused = [number for number in steady("failover", 1000, {250: "kill"}) if number >= 750]
    assert not refused, f"{len(refused)} of the last 250 sends failed"


def spread():
    refused = steady("spread", 4500, {250: "spread", 3500: "gather"})
    assert not refused, f"these sends failed: {refused}"


def groups():
    lines = {1000: "add", 4750: "drain", 8500: "undrain", 12250: "decommission"}
    refused = steady("groups", 16500, lines)
    assert not refused, f"these sends failed: {refused}"


# The client retries some calls indefinitely, even after shutdown.
faulthandler.dump_traceback_later(470, exit=True)
failed = False
cases = (receive, invisible, refused, held, filter, fifo, delay, transaction, push)
for case in (*cases, failover, spread, groups):
    name = case.__name__
    if CHOSEN and name not in CHOSEN:
        continue
    try:
        case()
        print("ok", name)
    except Exception as error:
        failed = True
        print(f"failed {name}:", *(str(error) or repr(error)).split())
sys.exit(failed)
