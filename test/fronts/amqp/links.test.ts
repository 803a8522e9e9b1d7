import test from 'ava';
import { done, refused, unknown } from '../../../src/errors/outcome.ts';
import { binary, none, symbol, uint } from '../../../src/fronts/amqp/codec/encode.ts';
import { Sections } from '../../../src/fronts/amqp/message/sections.ts';
import type { SendCallback } from '../../../src/fronts/destinations/contracts.ts';
import {
  declare,
  discharge,
  disposition,
  enlisted,
  flow,
  frame,
  opening,
  receiver,
  sender,
  text,
  transfer,
  type,
  value,
  yes,
} from './peer.ts';
import { Scripted } from './scripted.ts';

const diskFull = refused('DISK_FULL', 'é'.repeat(1000));
const bodies = (length: number, bytes = 1): Buffer[] =>
  Array.from({ length }, () => Buffer.alloc(bytes, 'abc'));

async function producing(...frames: Buffer[]): Promise<{ front: Scripted; pending: SendCallback[] }> {
  const front = new Scripted();
  const pending: SendCallback[] = [];
  front.onSend = (then) => void pending.push(then);
  await front.send(opening({ frameBytes: 512 }), sender(0), ...frames);
  return { front, pending };
}

/** Handle 0 sends, handle 1 has declared transaction 1, and handle 2 has received delivery 0. */
async function transacting(): Promise<Scripted> {
  const front = new Scripted();
  front.backlog = bodies(1);
  await front.send(
    opening(),
    sender(0),
    sender(1, type('coordinator')),
    transfer(1, 0, declare),
    receiver(2),
    flow(2, 1),
  );
  return front;
}

test('consecutive outcomes share a disposition, but never with a rejected or pending message', async (t) => {
  const { front, pending } = await producing(
    ...[0, 1, 2, 3, 4, 5, 6].map((id) => transfer(0, id, text('a'))),
  );
  t.deepEqual(front.peer.all('disposition'), []);
  for (const id of [0, 1, 2, 3, 5, 6]) pending[id]?.(id === 2 ? diskFull : done(null));
  t.is(await front.peer.outcome(2), 'amqp:resource-limit-exceeded');
  t.deepEqual(
    front.peer.all('disposition').map((fields) => `${fields.uint(1)}-${fields.uint(2)}`),
    ['0-1', '2-2', '3-3', '5-6'],
  );
});

test('a send with an unknown outcome closes the connection without settling it or ending its link', async (t) => {
  for (const next of [[], [frame('detach', uint(0))], [frame('end')], [frame('close')]]) {
    const { front, pending } = await producing(transfer(0, 0, text('a')), ...next);
    pending[0]?.(unknown('the leader died'));
    const { peer } = front;
    t.is(await peer.closed(), 'amqp:connection:forced');
    t.deepEqual([...peer.all('disposition'), ...peer.all('detach'), ...peer.all('end')], []);
  }
});

test('a refused presettled message is reported by whichever frame ends its link', async (t) => {
  const cases = [
    [[], 'detach', 2],
    [[frame('detach', uint(0))], 'detach', 2],
    [[frame('end')], 'end', 0],
    [[frame('close')], 'close', 0],
  ] as const;
  for (const [next, response, errorField] of cases) {
    const { front, pending } = await producing(transfer(0, 0, text('a'), { settled: true }), ...next);
    pending[0]?.(diskFull);
    t.regex((await front.peer.nth(response)).described(errorField)?.text(1) ?? '', /^DISK_FULL/);
    t.deepEqual([front.warnings.length, front.metrics.refused.send], [1, 1]);
  }
});

test('aborted, oversized and malformed messages are not stored, and the link continues', async (t) => {
  const { front } = await producing(
    transfer(0, 0, text('aborted'), { more: true }),
    transfer(0, 0, none, { aborted: true }),
    ...bodies(80, 60_000).map((part, index) => transfer(0, 1, part, { more: index < 79 })),
    transfer(0, 2, none),
    transfer(0, 3, text('a'), { state: enlisted(9) }),
    transfer(0, 4, text('kept')),
  );
  t.deepEqual(await Promise.all([1, 2, 3].map((id) => front.peer.outcome(id))), [
    'amqp:link:message-size-exceeded',
    'amqp:decode-error',
    'amqp:transaction:unknown-id',
  ]);
  t.deepEqual(front.calls, ['send q kept']);
});

test('deliveries respect the frame size and the session window, and a drain waits for them', async (t) => {
  const front = new Scripted();
  const { peer } = front;
  front.backlog = bodies(2, 1000);
  await front.send(opening({ frameBytes: 512 }), receiver(0), flow(0, 5, { window: 4, drain: true }));
  t.deepEqual([peer.payloads.length, peer.all('flow').length], [4, 0]);
  await front.send(frame('flow', uint(4), uint(10)));
  const { bytes, bodyStart } = new Sections(Buffer.concat(peer.payloads.slice(3)));
  t.deepEqual([bytes.subarray(bodyStart)], bodies(1, 1000));
  t.deepEqual(
    peer.all('flow').map((fields) => [fields.uint(2), fields.uint(5), fields.uint(6)]),
    [[6, 5, 0]],
  );
});

test('credit counts deliveries in flight, and survives a drain that it overtakes', async (t) => {
  const front = new Scripted();
  front.backlog = bodies(10);
  await front.send(opening(), receiver(0), flow(0, 2), flow(0, 3));
  t.is(front.peer.payloads.length, 3);
  await front.send(flow(0, 1, { count: 3, drain: true }), flow(0, 2, { count: 4 }));
  t.is(front.peer.payloads.length, 6);
});

test('links take turns when the socket is the bottleneck', async (t) => {
  const front = new Scripted();
  front.backlog = bodies(60, 60_000);
  await front.send(opening(), receiver(0), receiver(1), flow(0, 100), flow(1, 100));
  await front.peer.nth('transfer', 59);
  t.true(front.peer.all('transfer').filter((fields) => fields.uint(0) === 1).length >= 20);
});

test('outcomes map to settlements, and a range may span all ids', async (t) => {
  const front = new Scripted();
  front.backlog = bodies(9);
  const states = [
    type('rejected'),
    type('released'),
    type('modified'),
    type('modified', yes),
    type('modified', yes, yes),
    none,
    enlisted(9, type('accepted')),
  ];
  await front.send(
    opening(),
    receiver(0),
    flow(0, 9),
    ...states.map((state, id) => disposition(id, id, state)),
    disposition(0, 2 ** 32 - 1, type('accepted')),
    frame('detach', uint(0), yes, type('error', symbol('crashed'))),
  );
  t.is(
    front.calls.join(', '),
    'rejected 0, released 1, released 2, failed 3, rejected 4, failed 5, failed 6, accepted 7, accepted 8, leftovers failed',
  );
});

test('a second release is delayed, unless it follows a rollback or a drain (S65)', async (t) => {
  const front = await transacting();
  Object.assign(front, { messageId: 'm', backlog: bodies(6) });
  const release = (id: number): Buffer => disposition(id, id, type('released'));
  await front.send(flow(2, 6, { count: 1 }), release(1), release(2));
  front.commit = Promise.resolve(refused('RECEIPT_INVALID', 'the lease was lost'));
  await front.send(transfer(1, 1, discharge(1)), transfer(1, 2, declare));
  await front.send(release(3), frame('detach', uint(1), yes));
  await front.send(release(4), release(5), flow(2, 1, { count: 7, drain: true }), release(6));
  t.is(
    front.calls.join(', '),
    'released m, delayed m, commit, released m, rollBack, released m, delayed m, released m',
  );
});

test('a refused commit reaches Qpid JMS with a condition that it reports as a rollback', async (t) => {
  const front = new Scripted();
  front.commit = Promise.resolve(refused('RECEIPT_INVALID', 'the lease was lost'));
  await front.send(opening({ product: 'QpidJMS' }), sender(1, type('coordinator')), transfer(1, 0, declare));
  await front.send(transfer(1, 1, discharge(1)));
  t.is(await front.peer.outcome(1), 'amqp:precondition-failed');
});

test('a presettled link acknowledges each message as it is written', async (t) => {
  const front = new Scripted();
  front.backlog = bodies(2);
  await front.send(opening(), receiver(0, 'q', 1), flow(0, 2, { window: 1 }), frame('detach', uint(0)));
  t.true((await front.peer.nth('transfer')).flag(4));
  t.deepEqual(front.calls, ['accepted 0', 'released 1', 'leftovers released']);
});

test('a refused commit is a rollback', async (t) => {
  const front = await transacting();
  front.commit = Promise.resolve(refused('RECEIPT_INVALID', 'the lease was lost'));
  await front.send(transfer(1, 1, discharge(1)), transfer(1, 2, discharge(1)));
  t.deepEqual(
    [await front.peer.outcome(1), await front.peer.outcome(2)],
    ['amqp:transaction:rollback', 'amqp:transaction:unknown-id'],
  );
});

test('a commit with an unknown outcome closes the connection and is never settled', async (t) => {
  const front = await transacting();
  front.commit = Promise.resolve(unknown('the leader died'));
  await front.send(transfer(1, 1, discharge(1)));
  t.is(await front.peer.closed(), 'amqp:connection:forced');
  t.deepEqual([front.peer.all('disposition').length, front.peer.all('detach')], [1, []]);
  t.deepEqual(front.metrics.transactions, { committed: 0, rolledBack: 0, unknown: 1 });
});

const state = enlisted(1);
const lostWork = {
  'a malformed presettled message': [transfer(0, 1, none, { state, settled: true })],
  'an incomplete message': [transfer(0, 1, none, { state, more: true })],
  'a message that a detach interrupted': [
    transfer(0, 1, none, { state, more: true }),
    frame('detach', uint(0)),
  ],
  'a message on a refused link': [sender(3, none), transfer(3, 1, text('a'), { state })],
  'an acknowledgement after its link ended': [
    frame('detach', uint(2)),
    disposition(0, 0, enlisted(1, type('accepted'))),
  ],
};
for (const [name, frames] of Object.entries(lostWork))
  test(`a transaction with ${name} cannot commit`, async (t) => {
    const front = await transacting();
    await front.send(...frames, transfer(1, 2, discharge(1)));
    t.is(await front.peer.outcome(2), 'amqp:transaction:rollback');
    t.deepEqual([front.calls.includes('commit'), front.calls.includes('rollBack')], [false, true]);
  });

test('the coordinator refuses XA, and rolls back when its link ends', async (t) => {
  const front = await transacting();
  await front.send(
    transfer(1, 1, value(type('declare', binary(Buffer.of(1))))),
    frame('detach', uint(1), yes),
  );
  t.is(await front.peer.outcome(1), 'amqp:not-implemented');
  t.deepEqual(front.calls, ['rollBack']);
});
