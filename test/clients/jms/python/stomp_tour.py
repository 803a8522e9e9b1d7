"""Runs the cases of ../README.md with stomp.py."""
import functools
import itertools
import os
import time
from queue import SimpleQueue

import stomp
from proton import Message

import proton_tour
from cases import ACCESS_KEY, CA_FILE, SECRET_KEY, WAIT_SECONDS, case, equal, fails, is_killed, main, numbered, report, wait_for

BROKERS = [(host, int(port)) for host, port in (address.split(':') for address in os.environ['CLIENTS_STOMP'].split(','))]
VARIANTS = {
    '10': stomp.Connection10, '11': stomp.Connection11, '12': stomp.Connection12,
    'ws': functools.partial(stomp.WSConnection, binary_mode=True),
}
turns = itertools.cycle(BROKERS)


class Client(stomp.ConnectionListener):
    """A connection that waits for the receipt of each frame."""

    def __init__(self, variant, brokers=None, headers=None, password=SECRET_KEY, uses_tls=False, **options):
        self.variant, self.messages, self.responses, self.receipts = variant, SimpleQueue(), SimpleQueue(), itertools.count()
        brokers = brokers or [next(turns)]
        self.connection = VARIANTS[variant](brokers, auto_decode=False, **options)
        if uses_tls:
            self.connection.set_ssl(brokers, ca_certs=CA_FILE)
        self.connection.set_listener('case', self)
        self.connection.connect(ACCESS_KEY, password, headers=headers)
        equal('the version', {'10': '1.0', '11': '1.1'}.get(self.variant, '1.2'), self.response().get('version', '1.0'))

    def on_connected(self, frame):
        self.responses.put(frame)

    on_receipt = on_error = on_connected

    def on_message(self, frame):
        self.messages.put(frame)

    def response(self):
        frame = self.responses.get(timeout=WAIT_SECONDS)
        assert frame.cmd != 'ERROR', f'ERROR {frame.headers} {frame.body}'
        return frame.headers

    def call(self, command, *args, **headers):
        receipt = str(next(self.receipts))
        getattr(self.connection, command)(*args, receipt=receipt, **headers)
        equal('the receipt', receipt, self.response()['receipt-id'])

    def send(self, destination, bodies, **headers):
        for body in bodies:
            self.call('send', destination, body, **headers)

    def subscribe(self, destination, **headers):
        self.call('subscribe', destination, id=destination, **headers)
        return self

    def next(self):
        return self.messages.get(timeout=WAIT_SECONDS)

    def receives(self, bodies):
        frames = [self.next() for _ in bodies]
        equal('the bodies', bodies, [frame.body.decode() for frame in frames])
        return frames

    def settle(self, command, frame, **headers):
        names = {'10': ['message-id'], '11': ['message-id', 'subscription']}.get(self.variant, ['ack'])
        self.call(command, *(frame.headers[name] for name in names), **headers)

    def close(self):
        self.call('disconnect')


def each(*variants):
    """Runs a case with each variant. The default is all of them."""
    def register(body):
        @case
        @functools.wraps(body)
        def run(name):
            for variant in variants or VARIANTS:
                try:
                    body(f'{name}-{variant}', variant)
                except Exception as error:
                    raise AssertionError(f'{variant}: {error!r}') from error
    return register


def holds(destination, bodies):
    """Empties a queue and checks its messages. Artemis can requeue an automatically acknowledged message when its consumer leaves."""
    client = Client('12')
    client.send(destination, ['end'])
    client.settle('ack', client.subscribe(destination, ack='client').receives([*bodies, 'end'])[-1])
    client.call('unsubscribe', id=destination)
    client.close()


@each()
def queue(name, variant):
    Client(variant).send(f'/queue/{name}', numbered(20))
    client = Client(variant).subscribe(f'/queue/{name}')
    client.receives(numbered(20))
    client.call('unsubscribe', id=f'/queue/{name}')
    holds(f'/queue/{name}', [])


@each()
def bodies(name, variant):
    headers = {'content-type': 'application/x-own', 'correlation-id': 'c7', 'note': 'grüße' if variant == '10' else 'a:b\nc\\d'}
    client = Client(variant).subscribe(f'/queue/{name}')
    for body in b'\0\xff\n' * 10_000, b'':
        client.send(f'/queue/{name}', [body], headers=headers)
        frame = client.next()
        equal('the body', body, frame.body)
        equal('the headers', headers, {header: frame.headers.get(header) for header in headers})
        equal('the destination', f'/queue/{name}', frame.headers['destination'])


@each()
def topic(name, variant):
    everything = Client(variant).subscribe(f'/topic/{name}')
    selected = Client(variant).subscribe(f'/topic/{name}', selector="color = 'red'")
    for color in 'blue', 'red':
        everything.send(f'/topic/{name}', [color], color=color)
    everything.receives(['blue', 'red'])
    selected.receives(['red'])


def subscribe_durably(client, name, **headers):
    return client.subscribe(f'/topic/{name}', headers={'durable-subscription-name': 'own'}, **headers)


@each()
def durable(name, variant):
    for backlog in [], numbered(3):
        Client(variant).send(f'/topic/{name}', backlog)
        client = subscribe_durably(Client(variant, headers={'client-id': name}), name)
        client.receives(backlog)
        client.close()


@each()
def ack_modes(name, variant):
    for mode, remaining in ('client', ['m2']), ('client-individual', ['m0', 'm2']):
        client = Client(variant).subscribe(f'/queue/{name}', ack=mode)
        client.send(f'/queue/{name}', numbered(3))
        client.settle('ack', client.receives(numbered(3))[1])
        client.close()
        holds(f'/queue/{name}', remaining)


@each('10', '11', '12')
def broken_connection(name, variant):
    client = Client(variant).subscribe(f'/queue/{name}', ack='client')
    client.send(f'/queue/{name}', ['m'])
    client.receives(['m'])
    successor = Client(variant).subscribe(f'/queue/{name}')
    client.connection.transport.disconnect_socket()
    equal('the header redelivered', 'true', successor.receives(['m'])[0].headers['redelivered'])


@each('11', '12', 'ws')
def nack(name, variant):
    client = Client(variant).subscribe(f'/queue/{name}', ack='client-individual')
    client.send(f'/queue/{name}', ['m'])
    client.settle('nack', client.next())
    client.send(f'/queue/{name}', ['next'])
    equal('the header redelivered', 'true', client.receives(['m'])[0].headers['redelivered'])


@each()
def commit(name, variant):
    client = Client(variant).subscribe(f'/queue/{name}', ack='client')
    client.send(f'/queue/{name}', ['m'])
    for end in 'abort', 'commit':
        client.call('begin', end)
        client.send(f'/queue/{name}-out', [end], transaction=end)
        if end == 'commit':
            client.settle('ack', client.next(), transaction=end)
        holds(f'/queue/{name}-out', [])
        client.call(end, end)
    client.close()
    holds(f'/queue/{name}-out', ['commit'])
    holds(f'/queue/{name}', [])


@each()
def aborted_ack(name, variant):
    client = Client(variant).subscribe(f'/queue/{name}', ack='client')
    client.send(f'/queue/{name}', ['m'])
    client.call('begin', 't')
    client.settle('ack', client.next(), transaction='t')
    client.call('abort', 't')
    client.close()
    Client(variant).send(f'/queue/{name}', ['next'])
    Client(variant).subscribe(f'/queue/{name}').receives(['m'])


@case
def heartbeat(name):
    clients = [Client(variant, heartbeats=(3000, 3000), heart_beat_receive_scale=2) for variant in ('11', '12', 'ws')]
    time.sleep(10)
    for client in clients:
        client.send(f'/queue/{name}', ['m'])


@case
def crossing(name):
    """See ../echoes.ts. The last exchange is with an AMQP client."""
    client = Client('12')
    headers = {'correlation-id': 'site/7', 'n': '5'}
    for echo in os.environ['CLIENTS_ECHOES'].split(','):
        client.subscribe(f'/topic/{echo}', selector="echoed = 'yes'").send(f'/topic/{echo}', ['grüße'.encode()], **headers)
        client.receives(['grüße site/7 5'])
    client.subscribe(f'/queue/{name}-out').send(f'/queue/{name}', ['ping'], **headers, **{'reply-to': f'/queue/{name}-out'})
    with proton_tour.connect() as connection:
        receiver = connection.create_receiver(name)
        request = receiver.receive()
        equal('the request', (b'ping', '5'), (bytes(request.body), request.properties['n']))
        connection.create_sender(request.reply_to).send(Message('pong', correlation_id=request.correlation_id, properties={'n': 5}))
    reply = client.receives(['pong'])[0]
    equal('the headers', headers, {header: reply.headers.get(header) for header in headers})


@case
def acl(name):
    holds(f'/queue/{name}', [])
    for variant in VARIANTS:
        fails('a send', 'FORBIDDEN', lambda: Client(variant).send('/queue/forbidden', ['m']))
        fails('a subscription', 'FORBIDDEN', lambda: Client(variant).subscribe('/topic/forbidden'))


@each()
def wrong_secret(_name, variant):
    fails('a wrong secret key', 'UNAUTH', lambda: Client(variant, password='wrong'))


@case
def tls(name):
    for variant in VARIANTS:
        client = Client(variant, uses_tls=True).subscribe(f'/topic/{name}')
        client.send(f'/topic/{name}', [variant])
        client.receives([variant])


@case
def failover(name):
    """At the kill, each client has unacknowledged messages and an open transaction. stomp.py leaves reconnecting to the application."""
    def join(variant):
        own = f'{name}-{variant}'
        client = Client(variant, BROKERS, {'client-id': own}).subscribe(f'/queue/{own}', ack='client')
        return subscribe_durably(client, f'{own}-events', ack='client')

    def send_to_both(client, body, **headers):
        client.send(f'/queue/{name}-{client.variant}', [f'queue {body}'], **headers)
        client.send(f'/topic/{name}-{client.variant}-events', [f'topic {body}'], **headers)

    clients = [join(variant) for variant in VARIANTS]
    for client in clients:
        equal('the broker', BROKERS[0], client.connection.transport.current_host_and_port)
        send_to_both(client, 'before')
        equal('the bodies', {b'queue before', b'topic before'}, {client.next().body for _ in range(2)})
        client.call('begin', 't')
        send_to_both(client, 'uncommitted', transaction='t')
    report('kill')
    wait_for('the kill', is_killed)
    for client in [join(variant) for variant in VARIANTS]:
        send_to_both(client, 'after')
        equal('the bodies', {b'queue before', b'topic before', b'queue after', b'topic after'}, {client.next().body for _ in range(4)})


if __name__ == '__main__':
    main()
