import { setTimeout } from 'node:timers/promises';
import test from 'ava';
import { done, refused, unknown } from '../../../../src/errors/outcome.ts';
import { decodePacketIds, encodePacketIds } from '../../../../src/fronts/mqtt/connection/packet-ids.ts';
import { clientCauses } from '../../../../src/fronts/mqtt/events/causes.ts';
import { connectProblem, holderProblem, problems } from '../../../../src/fronts/mqtt/connection/problems.ts';
import { retry } from '../../../../src/fronts/retry.ts';
import { systemClock } from '../../../../src/runtime/clock.ts';
import { namesIn, publish, ScriptedFront, stepResult } from './scripted-front.ts';

const diskFull = refused('DISK_FULL', 'the disk is full');
const overQuota = refused('QUOTA_EXCEEDED', 'the quota is exceeded');

test('a PUBACK follows the commit, and what arrives meanwhile shares the next step', async (t) => {
  using front = new ScriptedFront();
  const [a, b] = [await front.connect('a'), await front.connect('b')];
  a.connection.onPacket(publish(1));
  const first = await front.steps.next();
  b.connection.onPacket(publish(2));
  a.connection.onPacket(publish(3, { name: '$SYS/x' }));
  a.connection.onPacket(publish(4));
  t.deepEqual(a.link.sent, []);
  await first.respond(stepResult());
  t.deepEqual(a.link.sent, ['puback 1']);
  const second = await front.steps.next();
  t.deepEqual(namesIn(second.request), ['m/2', 'm/4']);
  t.deepEqual(second.request.conditions, [b.connection.ref, a.connection.ref]);
  await second.respond(stepResult());
  t.deepEqual(a.link.sent, ['puback 1', 'puback 3 0x90', 'puback 4']);
});

test('an unknown outcome is retried with the same key', async (t) => {
  using front = new ScriptedFront();
  const { connection, link } = await front.connect('a');
  connection.onPacket(publish(1));
  const first = await front.steps.next();
  await first.respond(unknown('lost'));
  const second = await front.steps.next();
  t.deepEqual(second.request, first.request);
  t.deepEqual(link.sent, []);
  await second.respond(stepResult());
  t.deepEqual(link.sent, ['puback 1']);
});

test('a refusal after an unknown outcome closes the connections, and their closes are retried', async (t) => {
  using front = new ScriptedFront();
  const [a, b] = [await front.connect('a'), await front.connect('b')];
  a.connection.onPacket(publish(1));
  await (await front.steps.next()).respond(unknown('lost'));
  b.connection.onPacket({ type: 'disconnect', code: 0, sessionExpirySeconds: undefined });
  await (await front.steps.next()).respond(diskFull);
  t.deepEqual(a.link.sent, ['close 0x89']);
  t.true(front.holder.hasEnded);
  const { request } = await front.steps.next();
  t.deepEqual(request.sends, []);
  const address = a.link.remoteAddress;
  t.deepEqual(request.changes, [
    { ...b.connection.ref, close: 'discardWill', cause: { address, ...clientCauses.normal } },
    {
      ...a.connection.ref,
      close: 'publishWill',
      cause: { address, reason: 'broker_unavailable', detail: problems.unavailable.text },
    },
  ]);
});

test('retrying ends at the timeout, and never reports an unknown outcome as refused', async (t) => {
  const outcomes = [unknown('lost')];
  const limits = { timeoutMs: 100, signal: new AbortController().signal };
  const call = (): Promise<ReturnType<typeof unknown>> =>
    Promise.resolve(outcomes.shift() ?? refused('NO_LEADER', 'no leader'));
  t.is((await retry(systemClock, call, limits)).kind, 'unknown');
  t.is((await retry(systemClock, call, limits)).kind, 'refused');
});

test('a refused step is a reason code in MQTT 5 and a closed connection in 3.1.1, and its saves are stored', async (t) => {
  using front = new ScriptedFront();
  const [v5, v4] = [await front.connect('a'), await front.connect('b', 4)];
  v5.connection.onPacket(publish(1, { qos: 2 }));
  v4.connection.onPacket(publish(2));
  v5.connection.save({ position: 3 });
  await (await front.steps.next()).respond(diskFull);
  const rest = await front.steps.next();
  t.like(rest.request, { sends: [], changes: [{ name: 'a', position: 3 }] });
  t.is(rest.request.changes.length, 1);
  await rest.respond(stepResult());
  t.deepEqual([v5.link.sent, v4.link.sent], [['pubrec 1 0x97'], ['close 0x97']]);
  t.like(front.warnings, [{ clientId: 'a' }, { clientId: 'b' }]);
});

test('a 3.1.1 client stores nothing after a refused message', async (t) => {
  using front = new ScriptedFront();
  const { connection, link } = await front.connect('a', 4);
  for (const packet of [publish(1), publish(2, { retain: true }), publish(3)]) connection.onPacket(packet);
  const first = await front.steps.next();
  connection.onPacket(publish(4));
  await first.respond(stepResult({ oversizedRetained: [{ send: 0, index: 1 }] }));
  const second = await front.steps.next();
  t.deepEqual(namesIn(second.request), ['m/1']);
  t.notDeepEqual(second.request.key, first.request.key);
  await second.respond(stepResult());
  t.deepEqual(link.sent, ['puback 1', 'close 0x97']);
  t.deepEqual(namesIn((await front.steps.next()).request), []);
});

test('a stale connection is closed without a PUBACK, and the other connections proceed', async (t) => {
  using front = new ScriptedFront();
  const [a, b] = [await front.connect('a'), await front.connect('b')];
  a.connection.onPacket(publish(1));
  b.connection.onPacket(publish(2));
  await (await front.steps.next()).respond(stepResult({ stale: [a.connection.ref] }));
  const rest = await front.steps.next();
  t.deepEqual(namesIn(rest.request), ['m/2']);
  await rest.respond(stepResult());
  t.deepEqual([a.link.sent, b.link.sent], [['close 0x80'], ['puback 2']]);
});

test('a QoS 2 message is stored once with its packet id, which is removed before PUBCOMP', async (t) => {
  using front = new ScriptedFront();
  const { connection, link } = await front.connect('a');
  connection.onPacket(publish(9, { qos: 2 }));
  connection.onPacket(publish(9, { qos: 2 }));
  const first = await front.steps.next();
  t.deepEqual(namesIn(first.request), ['m/9']);
  t.deepEqual(first.request.changes[0]?.fields, [undefined, undefined, encodePacketIds(new Set([9]))]);
  await first.respond(stepResult());
  connection.onPacket({ type: 'pubrel', id: 9, code: 0 });
  connection.onPacket({ type: 'pubrel', id: 8, code: 0 });
  const second = await front.steps.next();
  t.deepEqual(second.request.changes[0]?.fields?.[2], Buffer.alloc(0));
  t.deepEqual(link.sent, ['pubrec 9', 'pubrec 9']);
  await second.respond(stepResult());
  t.deepEqual(link.sent.slice(2), ['pubcomp 9', 'pubcomp 8']);
});

test('packet ids are encoded as runs', (t) => {
  const ids = new Set([65_534, 65_535, 1, 2, 3, 7]);
  t.is(encodePacketIds(ids).length, 12);
  t.deepEqual(decodePacketIds(encodePacketIds(ids)), ids);
});

test('a mark is stored with the saves before it, and is dropped if one of them is too large', async (t) => {
  using front = new ScriptedFront();
  const { connection } = await front.connect('a');
  const results: boolean[] = [];
  connection.save({ position: 1, followsMark: false }, (isStored) => results.push(isStored));
  front.holder.steps.mark(5);
  connection.save({ position: 2 });
  const first = await front.steps.next();
  t.deepEqual([first.request.mark, first.request.changes.length], [5, 1]);
  await first.respond(stepResult({ oversizedChanges: [0] }));
  t.like((await front.steps.next()).request, { mark: undefined, changes: [{ position: 2 }] });
  t.deepEqual(results, [false]);
});

test('a connection is paused while 256 of its messages wait', async (t) => {
  using front = new ScriptedFront();
  const { connection, link } = await front.connect('a');
  for (let id = 1; id < 256; id += 1) connection.onPacket(publish(id));
  t.false(link.isPaused);
  connection.onPacket(publish(256));
  t.true(link.isPaused);
  await (await front.steps.next()).respond(stepResult());
  t.false(link.isPaused);
});

test('a revocation that overtakes the response to an open request still closes the connection', async (t) => {
  using front = new ScriptedFront();
  const { link } = front.apply('a');
  const watch = await front.watches.next();
  await watch.respond(
    done({ cursor: '1', revoked: [{ name: 'a', epoch: 1, cause: 'takeover' }], held: undefined }),
  );
  await front.grant();
  t.deepEqual(link.sent, ['connack', 'close 0x8e']);
});

test('a new leader makes the holder close the connections that it no longer holds', async (t) => {
  using front = new ScriptedFront();
  const clients = [await front.connect('a'), await front.connect('b'), await front.connect('c')];
  await (
    await front.watches.next()
  ).respond(done({ cursor: '1', revoked: [], held: { newest: 2, epochs: [1] } }));
  t.deepEqual(
    clients.map(({ link }) => link.sent),
    [[], ['close 0x80'], []],
  );
});

test('no session is opened for a client that has already left', async (t) => {
  using front = new ScriptedFront();
  front.apply('a').connection.onClose();
  front.apply('b');
  t.deepEqual(
    (await front.opens.next()).request.opens.map(({ name }) => name),
    ['b'],
  );
});

test('a session whose client left before the CONNACK is closed', async (t) => {
  using front = new ScriptedFront();
  const { connection } = front.apply('a');
  while (front.opens.waiting.length === 0) await setTimeout(1);
  connection.onClose();
  await front.grant();
  t.deepEqual((await front.steps.next()).request.changes, [
    { name: 'a', epoch: 1, close: 'publishWill', cause: { address: '127.0.0.1:1', ...clientCauses.lost } },
  ]);
});

test('a step that is too large for the log is split, so that only a message that is too large by itself is refused', async (t) => {
  using front = new ScriptedFront();
  const { connection, link } = await front.connect('a');
  const tooLarge = refused('LIMIT_EXCEEDED', 'the step is too large');
  connection.onPacket(publish(1));
  connection.onPacket(publish(2));
  await (await front.steps.next()).respond(tooLarge);
  await (await front.steps.next()).respond(tooLarge);
  await (await front.steps.next()).respond(stepResult());
  t.deepEqual(link.sent, ['puback 1 0x97', 'puback 2']);
});

test('a holder that reaches no leader retries, and then closes its connections', async (t) => {
  using front = new ScriptedFront();
  const { link } = await front.connect('a');
  let attempts = 0;
  while (!front.holder.hasEnded) {
    attempts += front.watches.waiting.length;
    front.watches.waiting.shift()?.respond(refused('NO_LEADER', 'no leader'));
    await setTimeout(10);
  }
  t.deepEqual(link.sent, ['close 0x89']);
  t.true(attempts > 1);
});

test('a refused QoS 2 message is not stored because it reuses the packet id of a message that is then refused', async (t) => {
  using front = new ScriptedFront();
  const { connection, link } = await front.connect('a');
  connection.onPacket(publish(1, { qos: 2, retain: true }));
  connection.onPacket(publish(1, { qos: 2, name: '$SYS/x' }));
  connection.onPacket(publish(2, { qos: 2 }));
  connection.onPacket(publish(2, { qos: 2, name: '$SYS/x' }));
  await (await front.steps.next()).respond(stepResult({ oversizedRetained: [{ send: 0, index: 0 }] }));
  const rest = await front.steps.next();
  t.like(rest.request.sends, [{ count: 1 }]);
  await rest.respond(stepResult());
  t.deepEqual(link.sent, ['pubrec 1 0x97', 'pubrec 1 0x90', 'pubrec 2', 'pubrec 2']);
});

test('saves and marks overtake throttled messages, which keep their order', async (t) => {
  using front = new ScriptedFront();
  const [a, b] = [await front.connect('a', 4), await front.connect('b')];
  a.connection.onPacket(publish(1));
  a.connection.onPacket({ type: 'pubrel', id: 9, code: 0 });
  b.connection.save({ position: 3 });
  front.holder.steps.mark(5);
  const first = await front.steps.next();
  a.connection.onPacket(publish(2));
  await first.respond(overQuota);
  const saves = await front.steps.next();
  t.deepEqual(saves.request.sends, []);
  t.like(saves.request, { mark: 5, changes: [{ name: 'b', position: 3 }] });
  a.connection.onPacket(publish(3));
  await saves.respond(stepResult());
  const messages = await front.steps.next();
  t.deepEqual(namesIn(messages.request), ['m/1', 'm/2', 'm/3']);
  t.deepEqual(a.link.sent, []);
  await messages.respond(stepResult());
  t.deepEqual(a.link.sent, ['puback 1', 'pubcomp 9', 'puback 2', 'puback 3']);
});

test('a close does not wait for the quota', async (t) => {
  using front = new ScriptedFront();
  const { connection } = await front.connect('a');
  connection.onPacket(publish(1));
  await (await front.steps.next()).respond(overQuota);
  connection.onPacket({ type: 'disconnect', code: 0, sessionExpirySeconds: undefined });
  const last = await front.steps.next();
  t.deepEqual(namesIn(last.request), ['m/1']);
  await last.respond(overQuota);
  const { request } = await front.steps.next();
  t.deepEqual(request.sends, []);
  t.like(request.changes, [{ close: 'discardWill', position: 7 }]);
});

test('a throttled step keeps its key after an unknown outcome', async (t) => {
  using front = new ScriptedFront();
  const { connection } = await front.connect('a');
  connection.onPacket(publish(1));
  const first = await front.steps.next();
  await first.respond(unknown('lost'));
  await (await front.steps.next()).respond(overQuota);
  t.deepEqual((await front.steps.next()).request, first.request);
});

test('messages are refused if the quota stays exceeded, and the connection remains open', async (t) => {
  using front = new ScriptedFront();
  const { connection, link } = await front.connect('a');
  connection.onPacket(publish(1));
  while (link.sent.length === 0) {
    front.steps.waiting.shift()?.respond(overQuota);
    await setTimeout(10);
  }
  t.deepEqual(link.sent, ['puback 1 0x97']);
  t.false(front.holder.hasEnded);
});

test('a DISCONNECT that waits in a paused link discards the will if the broker closes the connection', async (t) => {
  using front = new ScriptedFront();
  const { link } = await front.connect('a');
  link.hasPendingDisconnect = true;
  front.holder.end(problems.unavailable);
  t.like((await front.steps.next()).request.changes, [{ close: 'discardWill' }]);
});

test('a waiting DISCONNECT also discards the will if a delivery closes the link', async (t) => {
  using front = new ScriptedFront();
  const { connection, link } = await front.connect('a');
  link.hasPendingDisconnect = true;
  connection.onClose(problems.unavailable);
  t.like((await front.steps.next()).request.changes, [{ close: 'discardWill' }]);
});

test('an open request that waits for a takeover does not block later connections', async (t) => {
  using front = new ScriptedFront();
  const waiting = front.apply('a');
  await front.opens.next();
  const later = [front.apply('b'), front.apply('c')];
  await front.grant();
  t.deepEqual(
    [waiting, ...later].map(({ link }) => link.sent),
    [[], ['connack'], ['connack']],
  );
});

test('a drain disconnects a connecting client only after its CONNACK', async (t) => {
  using front = new ScriptedFront('drained');
  const { connection, link } = front.apply('a');
  connection.checkDrain();
  t.deepEqual([...link.sent], []);
  await front.grant();
  connection.checkDrain();
  t.deepEqual(link.sent, ['connack', 'close 0x9c']);
});

test('a stopping broker also closes a session that is still being opened, with a grace period', async (t) => {
  using front = new ScriptedFront();
  front.apply('a');
  while (front.opens.waiting.length === 0) await setTimeout(1);
  const closed = front.holder.closeSessions(problems.stopping).then(() => 'closed');
  await front.grant();
  const step = await front.steps.next();
  t.like(step.request.changes, [{ close: 'publishWill', willGraceMs: 30_000 }]);
  t.is(await Promise.race([closed, setTimeout(1, 'waiting')]), 'waiting');
  await step.respond(stepResult());
  await closed;
});

test('only a refusal that a later CONNECT can overcome is transient', (t) => {
  const transient = ['NO_LEADER', 'OVERLOADED', 'CHANGE_PENDING', 'DISK_FULL', 'POSITION_INVALID'] as const;
  const codes = [...transient, 'UNAUTHORIZED', 'LIMIT_EXCEEDED', 'TOPIC_TYPE_MISMATCH'] as const;
  for (const translate of [connectProblem, holderProblem])
    t.deepEqual(
      codes.filter((code) => translate(refused(code, '')).isTransient === true),
      [...transient],
    );
});
