import test from 'ava';
import { done, refused } from '../../../src/errors/outcome.ts';
import { binary, none, symbol, uint } from '../../../src/fronts/amqp/codec/encode.ts';
import { encodeFrame } from '../../../src/fronts/amqp/codec/frame-writer.ts';
import { amqpHeader, saslHeader } from '../../../src/fronts/amqp/connection/handshake.ts';
import type { SendCallback } from '../../../src/fronts/destinations/contracts.ts';
import {
  declare,
  discharge,
  disposition,
  enlisted,
  flow,
  frame,
  opening,
  plain,
  receiver,
  sasl,
  sender,
  text,
  transfer,
  type,
  yes,
} from './peer.ts';
import { mutate, seeded } from './random-input.ts';
import { internalErrors, Scripted } from './scripted.ts';

const times = <T>(length: number, create: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => create(index));
const conversation = [
  saslHeader,
  plain('\0a\0b'),
  opening(),
  sender(0),
  sender(1, type('coordinator')),
  receiver(2),
  flow(2, 5, { drain: true }),
  transfer(0, 0, text('one').subarray(0, 4), { more: true }),
  transfer(0, 0, text('one').subarray(4)),
  transfer(1, 1, declare),
  transfer(0, 2, text('two'), { state: enlisted(1) }),
  disposition(0, 0, enlisted(1, type('accepted'))),
  transfer(1, 3, discharge(1)),
  frame('detach', uint(2), yes),
  frame('end'),
  frame('close'),
];

async function converse(chunks: readonly Buffer[]): Promise<Scripted> {
  const front = new Scripted();
  front.backlog = [Buffer.of(1)];
  for (const chunk of chunks) await front.send(chunk);
  return front;
}

test('a conversation has the same effect wherever its input is cut', async (t) => {
  const bytes = Buffer.concat(conversation);
  const cuts = times(bytes.length, (at) => [bytes.subarray(0, at), bytes.subarray(at)]);
  const effects = new Set<string>();
  for (const chunks of [...cuts, [...bytes].map((byte) => Buffer.of(byte))]) {
    const { calls, peer } = await converse(chunks);
    effects.add([...calls, await peer.outcome(3), (await peer.closed()) ?? 'no error'].join(', '));
  }
  t.deepEqual(
    [...effects],
    ['send q one, send q two, accepted 0, commit, leftovers released, close released, accepted, no error'],
  );
});

test('mutated and reordered frames cause no internal error, and leak no connection', async (t) => {
  const random = seeded(t);
  for (let run = 0; run < 1500; run++) {
    const frames = conversation.map((bytes) =>
      random.chance(0.06) ? (random.pick(conversation) ?? bytes) : bytes,
    );
    const front = await converse([
      Buffer.concat(frames.map((bytes) => (random.chance(0.08) ? mutate(random, bytes) : bytes))),
    ]);
    front.stream.destroy();
    await front.send();
    t.is(front.metrics.connections, 0);
    t.is(
      front.calls.filter((call) => call.startsWith('close ')).length,
      front.listener === undefined ? 0 : 1,
    );
  }
  t.deepEqual(internalErrors, []);
});

test('an AMQP 0-9-1 client receives the 1.0 header, and the log explains why', async (t) => {
  const { peer, stream, warnings, metrics } = await converse([Buffer.from('AMQP\x00\x00\x09\x01')]);
  t.deepEqual([peer.headers, stream.writableEnded, metrics.refused.connect], [[amqpHeader], true, 1]);
  t.regex(warnings.join(), /0-9-1/);
});

test('SASL accepts ANONYMOUS and a PLAIN response after a challenge, and refuses other mechanisms', async (t) => {
  const code = async (...frames: Buffer[]): Promise<unknown> =>
    (await (await converse([saslHeader, ...frames])).peer.nth('saslOutcome')).uint(0);
  t.is(await code(sasl('saslInit', symbol('ANONYMOUS'))), 0);
  t.is(await code(sasl('saslInit', symbol('PLAIN')), sasl('saslResponse', binary(Buffer.from('\0a\0b')))), 0);
  t.is(await code(sasl('saslInit', symbol('EXTERNAL'))), 1);
});

test('a broker that cannot check a password yet closes the connection without a SASL outcome', async (t) => {
  const scripted = new Scripted({ login: refused('NO_LEADER', 'the users are not loaded') });
  await scripted.send(saslHeader, plain('\0a\0b'));
  t.deepEqual([scripted.peer.all('saslOutcome'), scripted.stream.writableEnded], [[], true]);
});

test('an overloaded broker refuses a connection with the condition after which clients reconnect', async (t) => {
  const scripted = new Scripted({ connect: refused('OVERLOADED', 'busy') });
  await scripted.send(opening());
  t.is((await scripted.peer.nth('close')).described(0)?.text(0), 'amqp:connection:forced');
});

const more = { more: true };
const violations: Record<string, readonly [condition: string, frames: () => Buffer[]]> = {
  'the header of an oversized frame': [
    'connection:framing-error',
    () => [Buffer.from('0001000102000000', 'hex')],
  ],
  'a frame of size 0': ['connection:framing-error', () => [Buffer.alloc(8)]],
  'too many sessions': [
    'connection:framing-error',
    () => [encodeFrame(256, type('begin', none, uint(0), uint(1)))],
  ],
  'too many handles': ['connection:framing-error', () => [sender(2048)]],
  'a missing field': ['decode-error', () => [frame('attach')]],
  'a channel without a session': ['illegal-state', () => [frame('end'), sender(0)]],
  'a handle in use': ['session:handle-in-use', () => [sender(0), sender(0)]],
  'an unknown handle': ['session:unattached-handle', () => [flow(0, 1)]],
  'a transfer on a receiving link': ['illegal-state', () => [receiver(0), transfer(0, 0, text(''))]],
  'interleaving on one link': [
    'illegal-state',
    () => [sender(0), transfer(0, 0, none, more), transfer(0, 1, none)],
  ],
  'a transfer without credit': [
    'link:transfer-limit-exceeded',
    () => [sender(0), ...times(2049, (id) => transfer(0, id, text('')))],
  ],
  'too many partial messages': [
    'resource-limit-exceeded',
    () => times(600, (id) => [sender(id), transfer(id, id, Buffer.alloc(60_000), more)]).flat(),
  ],
  'a response that exceeds the frame size': ['frame-size-too-small', () => [receiver(0, 'x'.repeat(600))]],
};
for (const [name, [condition, frames]] of Object.entries(violations))
  test(`${name} closes the connection`, async (t) => {
    const front = new Scripted();
    front.onSend = () => undefined;
    await front.send(opening({ frameBytes: 512 }), ...frames());
    t.is(await front.peer.closed(), `amqp:${condition}`);
    t.is(front.metrics.refused.frame, 1);
  });

test('an unusable frame size or idle timeout is refused', async (t) => {
  for (const options of [{ frameBytes: 511 }, { idleMs: 499 }])
    t.is(await (await converse([opening(options)])).peer.closed(), 'amqp:invalid-field');
});

test('links and transactions beyond their limits are refused, and the connection stays open', async (t) => {
  const frames = [
    ...times(1025, (handle) => sender(handle, type('coordinator'))),
    ...times(1025, (id) => transfer(0, id, declare)),
  ];
  const { peer } = await converse([opening(), Buffer.concat(frames)]);
  t.deepEqual(
    [await peer.outcome(1023), await peer.outcome(1024)],
    ['declared', 'amqp:resource-limit-exceeded'],
  );
  t.deepEqual(
    peer.all('detach').map((fields) => fields.uint(0)),
    [1024],
  );
  t.deepEqual(peer.all('close'), []);
});

test('the broker sends heartbeats, and closes a connection after 60 s of silence', async (t) => {
  const front = await converse([opening({ idleMs: 10_000 })]);
  times(119, () => front.wire.tick());
  await front.send();
  t.true(front.peer.heartbeats >= 11);
  t.deepEqual(front.calls, []);
  times(3, () => front.wire.tick());
  t.is(await front.peer.closed(), 'amqp:resource-limit-exceeded');
  t.deepEqual(front.calls, ['close failed']);
});

test('a client that stops reading receives no more messages or responses until it reads again', async (t) => {
  const front = new Scripted();
  front.backlog = times(200, () => Buffer.alloc(20_000));
  front.stopReading();
  await front.send(opening(), receiver(0), flow(0, 1000), disposition(0, 0, type('accepted')));
  t.true(front.backlog.length >= 180);
  t.deepEqual(front.calls, ['accepted 0'], 'a full socket does not block acknowledgements');
  const echo = frame('flow', uint(0), uint(1000), ...times(7, () => none), yes);
  await front.send(...times(8000, () => echo), disposition(1, 1, type('accepted')));
  t.deepEqual([front.stream.isPaused(), front.calls.length], [true, 1]);
  front.resumeReading();
  await front.peer.nth('transfer', 199);
  await front.peer.nth('flow', 7999);
  t.is(front.calls.length, 2);
});

test('input waits while too many sends are pending, and is processed even if the client has left', async (t) => {
  const front = await converse([opening(), sender(0)]);
  front.client.isFull = true;
  await front.send(transfer(0, 0, text('a'), { settled: true }), frame('close'));
  t.deepEqual([front.stream.isPaused(), front.calls], [true, []]);
  front.stream.destroy();
  await front.send();
  front.client.isFull = false;
  front.listener?.ready();
  await front.send();
  t.deepEqual(front.calls, ['send q a', 'close released']);
});

test('a stopping broker reports the outcomes in flight before it closes', async (t) => {
  const front = new Scripted();
  const pending: SendCallback[] = [];
  front.onSend = (then) => void pending.push(then);
  await front.send(opening(), sender(0), transfer(0, 0, text('a')));
  front.wire.shutDown();
  pending[0]?.(done(null));
  t.deepEqual(
    [await front.peer.outcome(0), await front.peer.closed()],
    ['accepted', 'amqp:connection:forced'],
  );
});

test('a client has 10 s to authenticate, and may then wait before it opens the connection', async (t) => {
  const [silent, pooled] = [await converse([saslHeader]), await converse([saslHeader, plain('\0a\0b')])];
  times(22, () => silent.wire.tick());
  times(1000, () => pooled.wire.tick());
  await pooled.send(opening());
  t.deepEqual([silent.stream.writableEnded, pooled.peer.all('begin').length], [true, 1]);
});

test('expensive frames yield to the event loop, also if they arrive in separate chunks', async (t) => {
  const front = await converse([opening(), sender(0)]);
  front.onSend = (then) => {
    front.nowMs += 4;
    then(done(null));
  };
  times(10, (id) => front.wire.receive(transfer(0, id, text('a'))));
  t.is(front.calls.length, 3);
  t.is(await front.peer.outcome(9), 'accepted');
});
