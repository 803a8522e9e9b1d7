import test, { type ExecutionContext } from 'ava';
import type { TelemetryCommand__Output } from '../../src/proto/gen/apache/rocketmq/v2/TelemetryCommand.ts';
import type { TransactionResolution } from '../../src/proto/gen/apache/rocketmq/v2/TransactionResolution.ts';
import { flotilla } from '../cli/flotilla.ts';
import { RawClient, receiveOf, type Receive, type Telemetry } from '../support/raw/client.ts';
import { places, sharedCluster } from '../support/raw/cluster.ts';
import { eventually, within } from '../support/wait.ts';
import { idOf, message, onlyMessage } from '../support/messages.ts';
import { runProgram } from '../support/official/program.ts';
import type { TransactionReport, TransactionRun } from './official-transaction-run.ts';

const raw = sharedCluster({ sets: ['transactions.firstCheck=4s', 'transactions.checkInterval=200ms'] });

/** The ids that identify a half message. */
interface Half {
  readonly topic: string;
  readonly messageId: string;
  readonly transactionId: string;
  readonly body: string;
}

function transactionTopic(name: string): Promise<string> {
  return raw().topic(name, { type: 'TRANSACTION', queues: 2 });
}

/** Sends a half message, which by default is checked after an hour. */
async function sendHalf(
  client: RawClient,
  topic: string,
  recovery: object = { seconds: 3600 },
): Promise<Half> {
  const body = `body of ${topic}`;
  const sent = message(topic, {
    body: Buffer.from(body),
    userProperties: { account: '7' },
    systemProperties: {
      messageType: 'TRANSACTION',
      tag: 'pay',
      keys: ['k1', 'k2'],
      traceContext: 'trace',
      orphanedTransactionRecoveryDuration: recovery,
    },
  });
  const { status, entries } = await client.call('SendMessage', { messages: [sent] });
  const [entry] = entries;
  if (status?.code !== 'OK' || entry === undefined) throw new Error(`not sent: ${status?.message}`);
  return { topic, messageId: idOf(sent), transactionId: entry.transactionId, body };
}

async function end(
  client: RawClient,
  { topic, messageId, transactionId }: Half,
  resolution: TransactionResolution,
): Promise<string | undefined> {
  const request = { topic: { name: topic }, messageId, transactionId, resolution };
  const code: string | undefined = (await client.call('EndTransaction', request)).status?.code;
  return code;
}

/** Returns the messages of a topic that a new group receives immediately. */
async function received(client: RawClient, topic: string, seconds = 1): Promise<Receive> {
  const request = receiveOf(topic, `readers-of-${topic}`, { longPollingTimeout: { seconds } });
  return client.receive(request).done();
}

/** A producer whose settings name the topic. */
async function producerOf(client: RawClient, topic: string): Promise<Telemetry> {
  const telemetry = client.telemetry();
  telemetry.send({ settings: { clientType: 'PRODUCER', publishing: { topics: [{ name: topic }] } } });
  await telemetry.next();
  return telemetry;
}

type Check = NonNullable<TelemetryCommand__Output['recoverOrphanedTransactionCommand']>;

function checksIn(telemetry: Telemetry): Check[] {
  return telemetry.commands.flatMap(({ recoverOrphanedTransactionCommand: check }) => (check ? [check] : []));
}

async function nextCheck(telemetry: Telemetry, number: number): Promise<void> {
  await within(60_000, () => checksIn(telemetry).length >= number, `check ${number}`);
}

test.serial('a transaction can be ended after the leader that stored its message died', async (t) => {
  t.timeout(300_000);
  const topic = await transactionTopic('over-failover');
  const { cluster } = raw();
  const follower = await raw().client(t, 'follower');
  const halves = [await sendHalf(follower, topic), await sendHalf(follower, topic)] as const;
  t.is(await end(follower, halves[1], 'ROLLBACK'), 'OK');
  const leader = await cluster.leader();
  await cluster.kill(leader);
  const survivor = await raw().client(t, 'namesrv');
  const isDone = async (): Promise<boolean> => (await end(survivor, halves[0], 'COMMIT')) === 'OK';
  await within(60_000, isDone, 'the next leader commits');
  cluster.restart(leader);
  t.is(await end(survivor, halves[0], 'COMMIT'), 'OK', 'the same again');
  t.is(await end(survivor, halves[0], 'ROLLBACK'), 'INVALID_TRANSACTION_ID');
  t.is(
    await end(survivor, halves[1], 'COMMIT'),
    'INVALID_TRANSACTION_ID',
    'the end before the failover holds',
  );
  const { messages } = await received(survivor, topic, 10);
  t.deepEqual(
    messages.map(({ systemProperties }) => systemProperties?.messageId),
    [halves[0].messageId],
  );
  for (const address of raw().addresses) {
    using client = new RawClient(address);
    const responds = async (): Promise<boolean> =>
      (await client.call('QueryRoute', { topic: { name: topic } }).catch(() => undefined))?.status?.code ===
      'OK';
    await within(60_000, responds, 'every process serves again');
  }
});

test('a committed message is delivered once, to all its consumer groups', async (t) => {
  t.timeout(300_000);
  const topic = await transactionTopic('committed');
  const client = await raw().client(t, 'follower');
  const half = await sendHalf(client, topic);
  t.is((await received(client, topic)).code, 'MESSAGE_NOT_FOUND', 'a half message is not seen');
  t.is(await end(client, half, 'COMMIT'), 'OK');
  const { message: found, system } = onlyMessage(await received(client, topic, 10));
  t.is(found.body.toString(), half.body);
  t.deepEqual(found.userProperties as unknown, { account: '7' });
  t.like(system, {
    messageId: half.messageId,
    messageType: 'TRANSACTION',
    tag: 'pay',
    keys: ['k1', 'k2'],
    traceContext: 'trace',
    queueOffset: 0,
    deliveryAttempt: 1,
  });
  t.is(await end(client, half, 'COMMIT'), 'OK', 'the same again');
  t.is((await received(client, topic)).code, 'MESSAGE_NOT_FOUND', 'and it is there once');
});

test('a message that was rolled back is never delivered', async (t) => {
  t.timeout(300_000);
  const topic = await transactionTopic('rolled-back');
  const client = await raw().client(t, 'leader');
  const half = await sendHalf(client, topic);
  t.is(await end(client, half, 'ROLLBACK'), 'OK');
  t.is(await end(client, half, 'ROLLBACK'), 'OK');
  t.is(await end(client, half, 'COMMIT'), 'INVALID_TRANSACTION_ID');
  t.is((await received(client, topic)).code, 'MESSAGE_NOT_FOUND');
});

test('every process can end a transaction, wherever its message was sent', async (t) => {
  t.timeout(300_000);
  const topic = await transactionTopic('elsewhere');
  const clients = await Promise.all(places.map((place) => raw().client(t, place)));
  const ids: string[] = [];
  for (const [i, sender] of clients.entries()) {
    const half = await sendHalf(sender, topic);
    const [next, other] = [clients[(i + 1) % 3], clients[(i + 2) % 3]];
    if (next === undefined || other === undefined) throw new Error('no client');
    t.is(await end(other, half, 'TRANSACTION_RESOLUTION_UNSPECIFIED'), 'OK', 'nothing changes');
    t.is(await end(next, half, 'COMMIT'), 'OK');
    t.is(await end(other, half, 'COMMIT'), 'OK');
    t.is(await end(other, half, 'ROLLBACK'), 'INVALID_TRANSACTION_ID');
    ids.push(half.messageId);
  }
  const found: (string | undefined)[] = [];
  const [reader] = clients;
  if (reader === undefined) throw new Error('no client');
  while (found.length < 3) {
    const { messages } = await received(reader, topic, 10);
    found.push(...messages.map(({ systemProperties }) => systemProperties?.messageId));
    if (messages.length === 0) break;
  }
  t.is(found.length, ids.length);
  t.true(ids.every((id) => found.includes(id)));
});

/** Waits for a check, which has the half message with the fields of a received message. */
function assertCheck(t: ExecutionContext, check: Check | undefined, half: Half): void {
  const { message: checked, system } = onlyMessage({ messages: check?.message ? [check.message] : [] });
  t.is(checked.topic?.name, half.topic);
  t.is(checked.body.toString(), half.body);
  t.deepEqual(checked.userProperties as unknown, { account: '7' });
  t.like(system, {
    messageId: half.messageId,
    messageType: 'TRANSACTION',
    tag: 'pay',
    keys: ['k1', 'k2'],
    traceContext: 'trace',
    bodyEncoding: 'IDENTITY',
    bornHost: 'test-host',
    receiptHandle: '',
    deliveryAttempt: 1,
    queueId: 0,
    queueOffset: 0,
  });
  t.is(system.bodyDigest?.type, 'MD5');
  t.true(Math.abs(Number(system.storeTimestamp?.seconds) * 1000 - Date.now()) < 60_000);
}

for (const place of places)
  test(`a check reaches a producer at the ${place} as a received message, and is resent until the producer responds`, async (t) => {
    t.timeout(300_000);
    const topic = await transactionTopic(`checked-at-${place}`);
    const sender = await raw().client(t, 'follower');
    const producer = await raw().client(t, place);
    const telemetry = await producerOf(producer, topic);
    const half = await sendHalf(sender, topic, { seconds: 1 });
    await nextCheck(telemetry, 2);
    const [check] = checksIn(telemetry);
    t.is(check?.transactionId, half.transactionId);
    assertCheck(t, check, half);
    const request = {
      topic: { name: topic },
      messageId: half.messageId,
      transactionId: half.transactionId,
      resolution: 'COMMIT',
      source: 'SOURCE_SERVER_CHECK',
    } as const;
    t.is((await producer.call('EndTransaction', request)).status?.code, 'OK');
    t.is((await received(sender, topic, 10)).bodies.length, 1);
    telemetry.end();
  });

test('a transaction that 15 checks did not decide is rolled back, and its message is kept for the operator', async (t) => {
  t.timeout(300_000);
  const topic = await transactionTopic('abandoned');
  const client = await raw().client(t, 'follower');
  const telemetry = await producerOf(client, topic);
  const half = await sendHalf(client, topic, { seconds: 1 });
  const kept = `%EXPIRED%${topic}`;
  const isKept = async (): Promise<boolean> => {
    const { expired, pending } = await raw().admin.describeTopic(topic);
    return expired === 1 && pending === 0;
  };
  await eventually(120_000, isKept, 'it expires');
  t.is(checksIn(telemetry).length, 15);
  t.is(await end(client, half, 'COMMIT'), 'INVALID_TRANSACTION_ID');
  t.is(await end(client, half, 'ROLLBACK'), 'OK');
  t.is((await received(client, topic)).code, 'MESSAGE_NOT_FOUND');
  const { message: found, system } = onlyMessage(await received(await raw().client(t, 'leader'), kept, 10));
  t.is(found.body.toString(), half.body);
  t.deepEqual(found.userProperties as unknown, {
    account: '7',
    TRANSACTION_EXPIRED: '15 checks told no outcome',
  });
  t.deepEqual(system.deadLetterQueue as unknown, { topic, messageId: half.messageId });
  const namesrv = raw().cluster.namesrvAddresses.join(',');
  const described = await flotilla(['topic', 'describe', topic, '--namesrv', namesrv]);
  t.is(
    described.stdout.split('\n')[0],
    `${topic}  TRANSACTION  READ_WRITE  0 messages  0 open transactions  1 expired`,
    described.stderr,
  );
  const metrics = await Promise.all(
    raw().cluster.brokers.map(async ({ adminAddress }) =>
      (await fetch(`http://${adminAddress}/metrics`)).text(),
    ),
  );
  t.is(metrics.filter((text) => /^flotilla_expired_transactions_total 1$/m.test(text)).length, 1);
  t.true(
    metrics.every(
      (text) => /^flotilla_overdue_checks \d+$/m.test(text) && /^flotilla_open_transactions \d+$/m.test(text),
    ),
  );
  telemetry.end();
});

test('the unmodified client commits and rolls back, itself and in its checker', async (t) => {
  t.timeout(300_000);
  const topic = await transactionTopic('official');
  const wanted = [
    'commit',
    'checked commit',
    'unknown first, commit',
    ...[0, 2, 4].map((i) => `part ${i} commit`),
  ];
  const program = new URL('official-transaction-run.js', import.meta.url);
  const task: TransactionRun = { endpoints: raw().cluster.namesrvAddresses[0] ?? '', topic, wanted };
  const report = await runProgram<TransactionReport>(t, { program, task }, () => true);
  t.deepEqual(report.received.map(([body]) => body).toSorted(), wanted.toSorted());
  const ids = new Map(report.sent);
  for (const [body, messageId] of report.received) t.is(ids.get(body), messageId, body);
  for (const body of ['checked commit', 'checked rollback', 'part 1 rollback'])
    t.true(report.checked.includes(body), body);
  for (const body of ['commit', 'rollback']) t.false(report.checked.includes(body), body);
  t.true(report.checked.filter((body) => body.startsWith('unknown')).length >= 2);
  const isDone = async (): Promise<boolean> => (await raw().admin.describeTopic(topic)).pending === 0;
  await within(60_000, isDone, 'every transaction has ended');
});
