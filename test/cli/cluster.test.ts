import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { parse } from 'yaml';
import { z } from 'zod';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { splitAddress } from '../../src/net/address.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { RawClient, receiveOf } from '../support/raw/client.ts';
import { onlyMessage } from '../support/messages.ts';
import { loopbackHosts } from '../support/loopback.ts';
import { tempDir } from '../support/temp-dir.ts';
import { flotilla, startFlotilla, type Run } from './flotilla.ts';
import { readVersion } from '../../src/runtime/version.ts';

/** A record that is not a pack holds one message. */
const logRecords = z.array(z.object({ fields: z.object({ messages: z.int().default(1) }) }));

function jsonLines(text: string): readonly Record<string, unknown>[] {
  return text
    .trimEnd()
    .split('\n')
    .map((line): Record<string, unknown> => {
      const value: unknown = JSON.parse(line);
      return typeof value === 'object' && value !== null ? { ...value } : {};
    });
}

/** Sends a message that its consumer moves to the dead letters. */
async function giveUp(address: string, run: (...args: string[]) => Promise<Run>): Promise<void> {
  await run('produce', 'orders', 'bad');
  using client = new RawClient(address);
  const got = onlyMessage(await client.receive(receiveOf('orders', 'billing')).done());
  await client.call('ForwardMessageToDeadLetterQueue', {
    group: { name: 'billing' },
    topic: { name: 'orders' },
    messageId: got.system.messageId,
    receiptHandle: got.system.receiptHandle ?? '',
    deliveryAttempt: 1,
  });
}

/** Checks streamed output as CSV and YAML, and when a quota cuts it short. */
async function streamsOfMessages(
  t: ExecutionContext,
  run: (...args: readonly string[]) => Promise<Run>,
): Promise<void> {
  const csv = (await run('produce', 'goods', 'a,"b"', '--count', '2', '-t', 'odd', '-o', 'csv')).stdout;
  const [header, first = '', second = ''] = csv.split('\n');
  t.is(header, 'topic,message id,queue,offset,delivered from');
  for (const line of [first, second]) t.regex(line, /^goods,\w{34},\d,\d+,$/);
  const yaml = await run('consume', 'goods', '-g', 'odd', '--filter', 'odd', '-n', '2', '-o', 'yaml');
  t.like(parse(yaml.stdout), [{ tag: 'odd', body: 'a,"b"', attempt: 1 }, { tag: 'odd' }]);
  const all = (await run('consume', 'goods', '--from', 'earliest', '-o', 'csv')).stdout;
  t.true(all.startsWith('message id,queue,offset,attempt,tag,keys,properties,body,encoding\n'));
  const id = first.split(',')[1] ?? '?';
  t.regex(all, new RegExp(`^${id},\\d,\\d+,,odd,,\\{\\},"a,""b""",utf8$`, 'm'));
  await run('topic', 'update', 'goods', '--max-send-rate', '1');
  const partly = await run('produce', 'goods', 'more', '--count', '64', '-o', 'name', '--timeout', '3s');
  t.is(partly.code, 1);
  t.true(
    partly.stderr.startsWith('32 stored in "goods"\nerror: topic goods has a max-send-rate'),
    partly.stderr,
  );
  t.is(partly.stdout.split('\n').length, 33);
}

/** A consumer group that has consumed the two messages of the topic `goods` gets them again. */
async function resetsOfProgress(
  t: ExecutionContext,
  run: (...args: readonly string[]) => Promise<Run>,
): Promise<void> {
  const reset = (...args: readonly string[]): Promise<Run> =>
    run('group', 'reset', 'tags', '--topic', 'goods', ...args);
  const left = async (): Promise<number> =>
    (await run('consume', 'goods', '-g', 'tags', '--json')).stdout.split('\n').length - 1;
  // Otherwise, a consumer without a filter could still get the message that the group's first filter has skipped.
  t.like(await reset('--to', 'latest', '--yes'), { code: 0 });
  t.is((await reset('--to', 'earliest', '--dry-run', '-o', 'csv')).stdout, 'queue,before,after\n0,2,0\n');
  t.is(await left(), 0, 'a dry run changes nothing');
  const hour = await reset('--to', '1h', '--yes', '--json');
  t.deepEqual(JSON.parse(hour.stdout), [{ queueId: 0, before: 2, after: 0 }]);
  t.is(await left(), 2);
  t.like(await reset('--to', '1', '--queue', '0', '--yes'), { code: 0 });
  t.is(await left(), 1);
  t.like(await reset('--to', new Date(0).toISOString(), '--queue', '0', '--yes'), { code: 0 });
  t.like(await reset('--to', 'latest', '--yes'), { code: 0 });
  t.is(await left(), 0);
  const prepare = ['group', 'reset', 'tgas', '--topic', 'goods', '--to', 'latest', '--yes'];
  const unknown = await run(...prepare);
  t.regex(unknown.stderr, /^error: consumer group tgas does not exist .*create.*, did you mean "tags"\?\n/);
  t.like(await run(...prepare, '--create', '-o', 'csv'), { code: 0, stdout: 'queue,before,after\n0,0,2\n' });
  t.regex((await run('group', 'ls', '-o', 'name')).stdout, /^tgas$/m);
  t.regex((await reset('--to', '1', '--yes')).stderr, /specify its queue with --queue/);
  t.regex((await reset('--to', 'soon', '--yes')).stderr, /expected earliest, latest, a time/);
  t.regex((await reset('--to', 'latest', '--queue', '7', '--yes')).stderr, /topic goods has no queue 7/);
  t.regex((await reset('--to', 'latest')).stderr, /pass --yes to reset consumer group "tags" on 1 queue/);
}

test.serial('topics, messages and status over a cluster of one broker', async (t) => {
  await using cluster = await startInProcess({ brokers: 1, segmentBytes: 2 ** 20 });
  const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
  const run = async (...args: readonly string[]): Promise<Run> => flotilla(args, env);

  const created = await run('topic', 'create', 'orders', '--type', 'NORMAL', '--queues', '4');
  t.like(created, { code: 0, stdout: 'orders\n' });
  t.regex(created.stderr, /^topic "orders" is ready: NORMAL, 4 queues/m);
  t.like(await run('topic', 'create', 'orders', '--queues', '4'), { code: 0 }, 'a retry succeeds');
  const other = await run('topic', 'create', 'orders', '--queues', '5');
  t.is(other.code, 1);
  t.regex(other.stderr, /code {2}TOPIC_EXISTS/);
  t.is((await run('topic', 'ls', '-o', 'name')).stdout, 'orders\n');

  const produced = await run(
    'produce',
    'orders',
    'hello',
    '--count',
    '40',
    '-k',
    'k1',
    '-t',
    'new',
    '-p',
    'a=b',
    '--json',
  );
  t.is(produced.code, 0, produced.stderr);
  const stored = jsonLines(produced.stdout);
  t.is(new Set(stored.map(({ messageId }) => messageId)).size, 40);
  const description: unknown = JSON.parse((await run('topic', 'describe', 'orders', '--json')).stdout);
  t.like(description, { name: 'orders', queues: 4, messages: 40 });

  const read = await run('consume', 'orders', '--from', 'earliest', '-n', '7', '--json');
  t.is(jsonLines(read.stdout).length, 7, read.stderr);
  const consumed = jsonLines((await run('consume', 'orders', '-g', 'billing', '--json')).stdout);
  // The order between queues is undefined.
  const ids = (messages: typeof consumed): readonly string[] =>
    messages.map(({ messageId }) => String(messageId)).toSorted();
  t.deepEqual(ids(consumed), ids(stored));
  t.is(consumed.length, 40);
  t.like(consumed[0], { body: 'hello', tag: 'new', keys: ['k1'], properties: { a: 'b' }, attempt: 1 });
  t.is(
    (await run('consume', 'orders', '-g', 'billing')).stdout,
    '',
    'acknowledged messages are not redelivered',
  );

  await run('topic', 'create', 'goods', '--queues', '1');
  await run('produce', 'goods', 'cheap', '-p', 'price=5');
  await run('produce', 'goods', 'dear', '-p', 'price=50', '-t', 'gold');
  const bodies = ({ stdout }: { stdout: string }): unknown[] => jsonLines(stdout).map(({ body }) => body);
  t.deepEqual(bodies(await run('consume', 'goods', '-g', 'rich', '--sql', 'price > 20', '--json')), ['dear']);
  t.deepEqual(bodies(await run('consume', 'goods', '-g', 'tags', '--filter', 'gold', '--json')), ['dear']);
  const wrong = await run('consume', 'goods', '-g', 'rich', '--sql', 'price >');
  t.is(wrong.code, 1);
  t.regex(wrong.stderr, /illegal sql filter.*at character 8[\s\S]*INVALID_ARGUMENT/);

  await resetsOfProgress(t, run);

  await run('topic', 'create', 'reminders', '--type', 'DELAY');
  const before = Date.now();
  const [delayed] = jsonLines((await run('produce', 'reminders', 'call', '--delay', '2s', '--json')).stdout);
  const deliverAt = Date.parse(String(delayed?.['deliverAt']));
  t.true(deliverAt >= before + 2000, 'the delay counts from the send');
  const reminded = await run('consume', 'reminders', '-g', 'me', '-n', '1', '--follow', '--json');
  t.true(Date.now() >= deliverAt, 'not before the delivery time');
  t.deepEqual(bodies(reminded), ['call']);
  const alerts = 'tenant%alerts';
  t.is((await run('topic', 'create', alerts, '--type', 'PRIORITY', '--queues', '3')).code, 0);
  for (const priority of ['0', '9', '1', '2'])
    t.is((await run('produce', alerts, priority, '--priority', priority)).code, 0);
  t.is((await run('produce', alerts, 'none')).code, 0, 'a message without a priority');
  const urgent = jsonLines((await run('consume', alerts, '-g', 'tenant%pagers', '--json')).stdout);
  t.deepEqual(
    urgent.map(({ body }) => body),
    ['9', '2', '1', '0', 'none'],
  );

  const status: unknown = JSON.parse((await run('cluster', 'status', '--json')).stdout);
  t.like(Array.isArray(status) && status[0], {
    name: 'broker-0',
    role: 'leader',
    ready: true,
    durability: 'fsync',
    version: readVersion(),
  });
  const without = await run('cluster', 'health', '--without', 'broker-0');
  t.is(without.code, 4);
  t.regex(without.stdout, /critical +\S+ +0 of 1 voters would remain, but 1 are needed/);
  t.regex((await run('cluster', 'health', '--without', 'broker-9')).stderr, /MEMBER_NOT_FOUND/);
  const drained = await run('cluster', 'drain', 'broker-0');
  t.is(drained.code, 0, drained.stderr);
  t.regex(drained.stdout, /the last broker of its group that clients are routed to/);
  t.regex((await run('cluster', 'drain', 'broker-0')).stderr, /"broker-0" is already drained/);
  t.is((await run('cluster', 'drain', 'broker-0', '--wait', '1s')).code, 4);
  t.regex((await run('cluster', 'health')).stderr, /healthy.*\n"broker-0" is drained/);
  t.regex((await run('cluster', 'undrain', 'broker-0')).stderr, /undrain "broker-0"/);
  t.regex((await run('cluster', 'undrain', 'broker-0')).stderr, /is not drained/);
  t.regex((await run('cluster', 'drain', 'g0')).stderr, /"g0" is the last open group/);

  t.is((await run('group', 'set', 'billing')).code, 2);
  const set = await run('group', 'set', 'billing', '--max-attempts', '1', '--retry', '5s..2h*2', '--json');
  t.deepEqual(JSON.parse(set.stdout), {
    group: 'billing',
    maxAttempts: 1,
    retry: '5s..2h*2',
    consumeFrom: 'earliest',
  });
  await run('group', 'set', 'billing', '--consume-from', 'latest');
  const group: unknown = JSON.parse((await run('group', 'describe', 'billing', '--json')).stdout);
  t.like(group, { lag: 0, leased: 0, settings: { maxAttempts: 1, consumeFrom: 'latest' } });
  t.regex(
    (await run('group', 'describe', 'billing')).stdout,
    /max attempts 1, starts at the latest[\s\S]*orders +3 +0 +0 +0/,
  );
  const badRetry = await run('group', 'set', 'billing', '--retry', '13h');
  t.is(badRetry.code, 1);
  t.regex(badRetry.stderr, /code {2}INVALID_ARGUMENT/);
  t.regex((await run('group', 'ls')).stdout, /billing +1 +0 +0 ms +0 +own/);
  await giveUp(cluster.namesrvAddresses[0] ?? '', run);
  const busy = await run('group', 'delete', 'billing', '--yes');
  t.is(busy.code, 1);
  t.regex(busy.stderr, /code {2}CHANGE_REFUSED/);
  t.regex((await run('dlq', 'ls')).stdout, /billing +%DLQ%billing +g0 +1 +0 +1\n/);
  const dry = await run('dlq', 'redrive', 'billing', '--dry-run', '--json');
  t.like(JSON.parse(dry.stdout), { wouldMove: 1, skipped: 0 });
  const redriven = await run('dlq', 'redrive', 'billing', '--rate', '10/s', '--limit', '5', '--json');
  t.like(JSON.parse(redriven.stdout), { group: 'billing', moved: 1, skipped: 0, problem: '' });
  t.is(jsonLines((await run('consume', 'orders', '-g', 'billing', '--json')).stdout).length, 1);
  t.like(await run('dlq', 'redrive', 'nobody'), { code: 1, stdout: '' });
  t.like(await run('group', 'delete', 'billing', '--dry-run'), { code: 0, stdout: '' });
  const update = ['topic', 'update', 'orders', '--max-send-rate', '500', '--max-send-bytes', '16MiB'];
  const preview = await run(...update, '--queues', '6', '--dry-run', '--json');
  t.like(JSON.parse(preview.stdout), { queues: 6, maxSendRate: 500, maxSendBytes: 2 ** 24 });
  t.regex(preview.stderr, /would change topic "orders"/);
  t.is((await run(...update, '--queues', '6', '--json')).stdout, preview.stdout);
  t.regex((await run('topic', 'describe', 'orders')).stdout, /quotas: 500 messages\/s, 16MiB\/s\n/);
  await streamsOfMessages(t, run);
  t.is((await run('topic', 'update', 'orders', '--unconsumed', 'drop')).code, 0);
  t.regex((await run('topic', 'describe', 'orders')).stdout, /retention also deletes unconsumed messages\n/);
  const changed = await run('topic', 'update', 'orders', '--queues', '7', '--max-send-rate', '0');
  t.is(changed.stdout.replaceAll(/ +/g, ' '), 'SETTING BEFORE AFTER\nqueues 6 7\nmax send rate 500/s none\n');
  for (const dryRun of [[], ['--dry-run']]) {
    const fewer = await run('topic', 'update', 'orders', '--queues', '3', ...dryRun);
    t.is(fewer.code, 1);
    t.regex(fewer.stderr, /topic orders has 7 queues, and the number of queues cannot be reduced/);
    const retyped = await run('topic', 'update', 'orders', '--type', 'FIFO', ...dryRun);
    t.regex(retyped.stderr, /type NORMAL,.* cannot be changed/);
  }
  const mix = ['topic', 'update', 'orders', '--type', 'mixed'];
  t.regex((await run(...mix, '--dry-run')).stdout, /type +NORMAL +MIXED/);
  t.regex((await run(...mix)).stdout, /type +NORMAL +MIXED/);
  t.regex((await run('topic', 'describe', 'orders')).stdout, /^orders +MIXED .* 0 delayed or uncommitted/);
  t.is((await run('topic', 'update', 'orders')).code, 2, 'nothing to change');

  t.like(await run('topic', 'delete', 'orders'), { code: 2, stdout: '' });
  t.like(await run('topic', 'delete', 'orders', '--dry-run'), { code: 0, stdout: '' });
  t.like(await run('topic', 'delete', 'orders', '--yes'), { code: 0, stdout: 'orders\n' });
  const gone = await run('produce', 'orders', 'late');
  t.is(gone.code, 1);
  t.regex(gone.stderr, /code {2}TOPIC_NOT_FOUND/);

  const [broker] = cluster.brokers;
  await cluster.kill('broker-0', 'SIGTERM');
  const verified = await run('log', 'verify', broker?.dataDir ?? '', '--json');
  t.is(verified.code, 0, verified.stderr);
  t.like(JSON.parse(verified.stdout), { verdict: 'normal', problems: [] });
  const dumped = jsonLines((await run('log', 'dump', broker?.dataDir ?? '', '--topic', 'orders')).stdout);
  const counts = dumped
    .flatMap(({ records }) => logRecords.parse(records))
    .map(({ fields }) => fields.messages);
  t.is(
    counts.reduce((sum, count) => sum + count, 0),
    42,
    'including the dead letter and its redriven copy',
  );
  t.regex((await run('log', 'inspect', broker?.dataDir ?? '')).stdout, /SEGMENT +FIRST +LAST +BYTES +STATE/);
});

test.serial('an unreachable cluster gives exit code 3', async (t) => {
  const run = await flotilla(['topic', 'ls', '--namesrv', '127.0.0.1:1', '--timeout', '500ms']);
  t.is(run.code, 3);
  t.regex(run.stderr, /127\.0\.0\.1:1[\s\S]*code {2}UNREACHABLE/);
});

test.serial('the demo kills the leader, loses nothing and prints its verdict as the only data', async (t) => {
  const run = await flotilla([
    'demo',
    '--client',
    'rocketmq',
    '--messages',
    '600',
    '--rate',
    '100',
    '--json',
  ]);
  t.is(run.code, 0, run.stderr);
  const verdict: unknown = JSON.parse(run.stdout);
  t.like(verdict, { result: 'pass', lost: 0, phantom: 0, sent: 600, brokers: 3 });
  t.regex(run.stderr, /kill -9 broker-\d \(leader\)/);
});

async function adminResponds(address: string): Promise<boolean> {
  try {
    return (await fetch(`http://${address}/livez`, { signal: AbortSignal.timeout(1000) })).ok;
  } catch {
    return false;
  }
}

async function startDev(
  host: string,
  env: Record<string, string>,
): Promise<{
  child: ReturnType<typeof startFlotilla>;
  closed: Promise<unknown>;
  lines: string[];
}> {
  const args = ['dev', '--brokers', '1', '--host', host, '--topic', 'orders'];
  const child = startFlotilla(args, env);
  const closed = once(child, 'close');
  const lines: string[] = [];
  await new Promise<void>((resolve) => {
    createInterface({ input: child.stdout }).on('line', (line) => {
      lines.push(line);
      if (line.includes('next:')) resolve();
    });
    child.once('exit', () => {
      resolve();
    });
  });
  return { child, closed, lines };
}

for (const host of loopbackHosts)
  test.serial(`dev runs at ${host} until Ctrl-C and stops its processes`, async (t) => {
    const env = { XDG_CONFIG_HOME: tempDir(t) };
    const { child, closed, lines } = await startDev(host, env);
    const [, address = ''] = /broker-0 +(\S+) +leader/.exec(lines.join('\n')) ?? [];
    t.is(splitAddress(address).host, host);
    const contexts = parse((await flotilla(['context', 'ls', '-o', 'yaml'], env)).stdout) as unknown;
    const [local] = z
      .array(z.object({ name: z.string(), inUse: z.boolean(), namesrv: z.array(z.string()) }))
      .parse(contexts);
    t.like(local, { name: 'local', inUse: true });
    t.is(splitAddress(local?.namesrv[0] ?? '').host, host);
    child.kill('SIGINT');
    await closed;
    t.is(child.exitCode, 0);
  });

test.serial('the processes of a local cluster end with their parent, however it dies', async (t) => {
  const script = `
    const { LocalCluster } = await import(${JSON.stringify(new URL('../../src/local-cluster/local-cluster.js', import.meta.url).href)});
    const cluster = await LocalCluster.start({ brokers: 1 });
    console.log(cluster.brokers[0].adminAddress);
    setInterval(() => undefined, 1000);
  `;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const address = await new Promise<string>((resolve) => {
    createInterface({ input: child.stdout }).once('line', resolve);
  });
  t.true(await adminResponds(address));
  child.kill('SIGKILL');
  const deadline = performance.now() + 20_000;
  while ((await adminResponds(address)) && performance.now() < deadline) await setTimeout(50);
  t.false(await adminResponds(address));
});

test.serial('a killed leader is replaced; a paused one too; both come back', async (t) => {
  await using cluster = await LocalCluster.start({ brokers: 3 });
  const first = await cluster.leader();
  await cluster.kill(first);
  t.false(cluster.brokers.find(({ name }) => name === first)?.running);
  const second = await cluster.leader();
  t.not(second, first);
  cluster.restart(first);
  await cluster.waitReady();
  await cluster.kill(second, 'SIGSTOP');
  const third = await cluster.leader();
  t.not(third, second);
  await cluster.kill(second, 'SIGCONT');
  await cluster.waitReady();
  t.is((await cluster.statuses()).length, 3);
});
