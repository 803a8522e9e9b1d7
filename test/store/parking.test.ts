import test from 'ava';
import { defaultQuotas } from '../../src/config/quotas.ts';
import { lagCauses } from '../../src/client/admin/lag-causes.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { defaultGroupSettings, type GroupStatus } from '../../src/model/groups.ts';
import type { AckResult, Delivery, ReceiveRequest } from '../../src/store/api.ts';
import { RetryRows } from '../../src/store/checkpoint/retry-rows.ts';
import { decodeImage, encodeImage } from '../../src/store/checkpoint/state-image.ts';
import { hostedPrefix } from '../../src/store/consumers/lease-limits.ts';
import { exportProgress, importProgress } from '../../src/store/consumers/progress-transfer.ts';
import type { QueueProgress } from '../../src/store/consumers/progress.ts';
import { expiryStepMessages } from '../../src/store/leader/receive/filters/filter-change.ts';
import { tick } from './selectors/support.ts';
import { noQueues } from '../../src/store/replay/no-queues.ts';
import { ReplicatedState } from '../../src/store/state.ts';
import type { StoreOptions } from '../../src/store/store.ts';
import { bodyOf, plain, receiveRequest, sendGroup, World } from './support.ts';
import { applyItems, encodeItems } from '../../src/store/relocation/state-items.ts';
import { laterHandle } from '../../src/proto/consume/method.ts';

const keys = { group: 'workers', topic: plain.name };
const retryMs = 600_000;
const dedupWindow = 64;
type Change = Partial<ReceiveRequest>;

/** One queue and its consumer. The message `a.1` belongs to the message group `a`. */
class Queue implements AsyncDisposable {
  readonly world: World;
  readonly #type: 'NORMAL' | 'FIFO';
  readonly #consumer: Change;
  #receives = 0;

  constructor(world: World, type: 'NORMAL' | 'FIFO', consumer: Change) {
    this.world = world;
    this.#type = type;
    this.#consumer = consumer;
  }

  get progress(): QueueProgress {
    const progress = this.world.store.state.topics.get(plain.name)?.progress(keys.group, 0);
    assert(progress !== undefined, 'no progress');
    return progress;
  }

  async send(ids: readonly string[]): Promise<void> {
    const specs = ids.map((id) => ({
      id,
      tag: 'a',
      ...(this.#type === 'FIFO' && { type: 2, messageGroup: id.split('.')[0] ?? '' }),
    }));
    await this.world.value((reply) => this.world.leader.sends.send(sendGroup(...specs), reply));
  }

  receive(change: Change = {}): Promise<readonly Delivery[]> {
    const request = receiveRequest({ attemptId: `r${this.#receives++}`, ...this.#consumer, ...change });
    return this.world.value((reply) => this.world.leader.receives.receive(request, reply));
  }

  ack(deliveries: readonly { handle: string }[]): Promise<AckResult> {
    const entries = deliveries.map(({ handle }) => ({ handle, messageId: '' }));
    return this.world.value((reply) => this.world.leader.acks.ack({ entries, ...keys }, reply));
  }

  giveBack(deliveries: readonly { handle: string }[], error = ''): Promise<unknown> {
    const runs = deliveries.map(({ handle }) => ({ handle, count: 1, invisibleMs: retryMs, error, ...keys }));
    return this.world.value((reply) => this.world.leader.giveBacks.giveBackBatch(runs, reply));
  }

  extend(handle: string): Promise<string> {
    const request = { handle, invisibleMs: retryMs, operationId: `op-${handle}`, ...keys };
    return this.world.value((reply) => this.world.leader.acks.changeInvisible(request, reply));
  }

  /** Sends messages of different message groups, and fails each of them once. */
  async fail(count: number): Promise<void> {
    await this.send(names('old', count));
    for (let batch = await this.receive(); batch.length > 0; batch = await this.receive())
      await this.giveBack(batch);
  }

  async drain(): Promise<string[]> {
    const ids: string[] = [];
    for (let batch = await this.receive(); batch.length > 0; batch = await this.receive()) {
      ids.push(...idsOf(batch));
      await this.ack(batch);
    }
    return ids;
  }

  describe(): Promise<GroupStatus> {
    return this.world.value((reply) => this.world.leader.consumerGroups.describe(keys.group, reply));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.world[Symbol.asyncDispose]();
  }
}

async function open(
  type: 'NORMAL' | 'FIFO',
  options: Partial<StoreOptions> = {},
  consumer: Change = {},
): Promise<Queue> {
  const world = await World.open({ maxLeasesPerQueue: 128, dedupWindow, ...options });
  await world.value((reply) => world.leader.topics.create({ ...plain, type, queues: 1 }, reply));
  return new Queue(world, type, consumer);
}

const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => prefix + i);
const idsOf = (deliveries: readonly Delivery[]): string[] => deliveries.map(({ record }) => bodyOf(record));
const imageOf = (state: ReplicatedState): Buffer => Buffer.concat(encodeImage(state));

const sticky = { clientId: `${hostedPrefix}c/1`, autoRenew: true };
const tagged = { filter: { kind: 'tag', expression: 'a' } } as const;

for (const [name, type, consumer] of [
  ['an ordinary consumer', 'NORMAL', {}],
  ['a selector', 'NORMAL', { ...tagged, isSelective: true }],
  ['a FIFO consumer', 'FIFO', {}],
  ['a sticky consumer', 'FIFO', sticky],
  ['one of several FIFO filters', 'FIFO', tagged],
] as const) {
  const start = async (options: Partial<StoreOptions> = {}): Promise<Queue> => {
    const queue = await open(type, options, consumer);
    if (consumer === tagged)
      await queue.receive({ clientId: 'c2', filter: { kind: 'tag', expression: 'b' } });
    return queue;
  };

  test(`${name} gets new messages beside waiting retries without examining them, and beside due ones`, async (t) => {
    await using queue = await start({ filterExpiryMs: 2 * retryMs });
    await queue.fail(1280);
    const { parked, active } = queue.progress.leases;
    t.deepEqual([parked.size, active.size], [1280, 0]);
    let lookups = 0;
    const get = parked.get.bind(parked);
    parked.get = (offset) => {
      lookups += 1;
      return get(offset);
    };
    parked[Symbol.iterator] = () => t.fail('scanned the parked leases');
    await queue.send(['new']);
    t.deepEqual(await queue.drain(), ['new']);
    t.true(lookups < 10, `${lookups} lookups`);
    Reflect.deleteProperty(parked, Symbol.iterator);
    queue.world.nowMs += retryMs - 1;
    t.deepEqual(await queue.drain(), []);
    queue.world.nowMs += 1;
    await queue.send(['old1279.1', 'urgent']);
    const ids = await queue.drain();
    t.true(ids.indexOf('urgent') < 100, `at ${ids.indexOf('urgent')}`);
    t.true(type === 'NORMAL' || ids.indexOf('old1279') < ids.indexOf('old1279.1'));
    t.deepEqual(ids.toSorted(), [...names('old', 1280), 'old1279.1', 'urgent'].toSorted());
    t.is(queue.world.store.state.topics.retries.counts.total(), 0);
  });

  if (type === 'FIFO')
    test(`${name} passes any number of messages behind a retry, and later gets them in order`, async (t) => {
      await using queue = await start({
        maxWaitingPerQueue: 40,
        selectorWindow: 40,
        filterExpiryMs: 2 * retryMs,
      });
      await queue.send([...names('a.', 300), 'b.0']);
      await queue.giveBack(await queue.receive({ batchSize: 1 }));
      t.deepEqual(idsOf(await queue.receive({ pollMs: 5000, invisibleMs: 2 * retryMs, autoRenew: false })), [
        'b.0',
      ]);
      t.like((await queue.describe()).stalls, [{ retrying: 1, blocked: 299, offset: 0, retryInMs: retryMs }]);
      queue.world.nowMs += retryMs;
      t.deepEqual(await queue.drain(), names('a.', 300));
    });
}

for (const type of ['NORMAL', 'FIFO'] as const)
  test(`every due ${type} message is retried once before any is retried twice`, async (t) => {
    await using queue = await open(type);
    await queue.fail(128);
    const ids: string[] = [];
    for (let batches = 0; batches < 8; batches++) {
      queue.world.nowMs += retryMs;
      const batch = await queue.receive();
      ids.push(...idsOf(batch));
      await queue.giveBack(batch);
    }
    t.deepEqual(ids, [...names('old', 128), ...names('old', 128)]);
  });

test('prefetched FIFO messages that are released behind a retry do not block the queue', async (t) => {
  await using queue = await open('FIFO', { maxWaitingPerQueue: 40 });
  await queue.send([...names('a.', 64), 'b.0']);
  const [run] = await queue.receive({ batchSize: 64, runBytes: 1 << 20 });
  const handle = run?.handle ?? '';
  await queue.giveBack([{ handle }]);
  const rest = { handle: laterHandle(handle, 1), count: 63, invisibleMs: 0, isUntouched: true, ...keys };
  await queue.world.value((reply) => queue.world.leader.giveBacks.giveBack(rest, reply));
  t.deepEqual(await queue.drain(), ['b.0']);
});

test('with isOnePerGroup, a batch takes the first parked message of several message groups', async (t) => {
  await using queue = await open('FIFO', {}, { isOnePerGroup: true });
  await queue.send([...names('a.', 40), ...names('b.', 40)]);
  await queue.giveBack(await queue.receive());
  t.deepEqual(await queue.receive(), []);
  t.is(queue.progress.leases.parked.size, 80);
  queue.world.nowMs += retryMs;
  for (const at of [0, 1]) {
    const batch = await queue.receive();
    t.deepEqual(idsOf(batch), [`a.${at}`, `b.${at}`]);
    await queue.ack(batch);
  }
});

test('the handle of an extended lease stays valid while it is parked, also under a new leader', async (t) => {
  await using queue = await open('NORMAL');
  await queue.send(names('m', 32));
  const deliveries = await queue.receive();
  const handles: string[] = [];
  for (const { handle } of deliveries) handles.push(await queue.extend(handle));
  t.is(queue.progress.leases.parked.size, 32);
  queue.world.elect();
  const [first = '', second = ''] = handles;
  t.is(await queue.extend(deliveries[0]?.handle ?? ''), first, 'a retry of the extension');
  const third = await queue.extend(second);
  t.deepEqual(await queue.ack([first, second, third].map((handle) => ({ handle }))), ['ok', 'invalid', 'ok']);
  t.is(queue.progress.committed, 2);
  t.like((await queue.describe()).queues, [{ lag: 30, leased: 30 }]);
});

test('a retry of an extension succeeds although its log entry also parks the lease', async (t) => {
  await using queue = await open('NORMAL', { parkingThreshold: 1 });
  await queue.send(['m']);
  const [{ handle } = { handle: '' }] = await queue.receive();
  const original = queue.extend(handle);
  queue.world.propose();
  const retry = queue.extend(handle);
  queue.world.applyTo(queue.world.log.last);
  t.is(await retry, await original);
  t.is(queue.progress.leases.parked.size, 1);
});

test("a revocation releases only its client's parked leases, which stay parked until they are delivered", async (t) => {
  await using queue = await open('FIFO', {}, { clientId: 'revoked' });
  const { world } = queue;
  await queue.fail(1280);
  await queue.send(names('m', 64));
  await queue.giveBack(await queue.receive({ clientId: 'other' }));
  let last = '';
  for (const { handle } of await queue.receive()) last = await queue.extend(handle);
  await queue.extend(last);
  world.elect();
  await world.value((reply) => world.leader.giveBacks.releaseAll({ clientId: 'revoked', ...keys }, reply));
  t.is(queue.progress.leases.active.size, 1);
  t.is(queue.progress.leased, 32, 'the released deliveries do not count as attempts');
  t.deepEqual(await queue.drain(), [...names('old', 1280), ...names('m', 64).slice(32)]);
});

test('parked leases prevent the deletion of offsets only while their client is connected', async (t) => {
  await using queue = await open('NORMAL', {}, { clientId: 'slow' });
  const { world } = queue;
  await queue.send(names('m', 32));
  for (const { handle } of await queue.receive()) await queue.extend(handle);
  world.nowMs += 10_000;
  const remove = () =>
    world.request((reply) => world.leader.offsetDeletions.delete({ dryRun: false, ...keys }, reply));
  t.like(await remove(), { code: 'CHANGE_REFUSED' });
  world.leader.clientGone('slow');
  t.like(await remove(), { kind: 'done' });
});

test('a backlog of parked messages without attempts does not hold back the retries behind it', async (t) => {
  await using queue = await open('NORMAL');
  const { world } = queue;
  await queue.fail(2048);
  await queue.send(names('m', 32));
  const [{ handle } = { handle: '' }] = await queue.receive();
  const run = { handle, count: 32, invisibleMs: retryMs, isUntouched: true, ...keys };
  await world.value((reply) => world.leader.giveBacks.giveBack(run, reply));
  const settings = { ...defaultGroupSettings, maxAttempts: 1 };
  await world.value((reply) =>
    world.leader.consumerGroups.change({ kind: 'set', group: keys.group, settings }, reply),
  );
  world.nowMs += retryMs;
  const ids: string[] = [];
  for (let second = 0; second < 6; second++, world.nowMs += 1000) ids.push(...(await queue.drain()));
  t.deepEqual(ids, names('m', 32));
});

test('a full lease table of format 7 is parked after the upgrade', async (t) => {
  await using queue = await open('NORMAL');
  queue.world.format = 7;
  await t.throwsAsync(queue.fail(130), { message: /raise limits.leasesPerQueue/ });
  t.is(queue.progress.leases.parked.size, 0);
  await queue.world.store.checkpoint(queue.world.log.last);
  queue.world.store = await queue.world.reopened();
  queue.world.format = 8;
  queue.world.elect();
  t.deepEqual(idsOf(await queue.receive({ pollMs: 5000 })), ['old128', 'old129']);
  queue.world.nowMs += retryMs;
  t.deepEqual((await queue.drain()).toSorted(), names('old', 130).toSorted());
});

test('limits.retriesPerGroup pauses only its consumer group, which learns why, and leaves the rest of limits.retries', async (t) => {
  await using queue = await open('NORMAL', { quotas: { ...defaultQuotas, retries: 200 } });
  await t.throwsAsync(queue.fail(400), { message: /maximum of 160 .* raise limits.retriesPerGroup/ });
  t.deepEqual(queue.world.leader.quotas.ratios('retries'), [
    ['', 0.8],
    ['workers', 1],
  ]);
  t.regex(lagCauses(await queue.describe())[0]?.what ?? '', /too many messages wait for a retry/);
  t.is((await queue.receive({ group: 'others' })).length, 32);
  queue.world.nowMs += retryMs;
  t.is(new Set(await queue.drain()).size, 400);
});

test('the lag cause explains that waiting retries count as in flight', async (t) => {
  await using queue = await open('NORMAL');
  await queue.fail(200);
  const status = await queue.describe();
  t.is(status.queues[0]?.leased, 200);
  t.regex(lagCauses(status)[0]?.what ?? '', /200 messages .* wait for a retry .* no consumer holds them/);
});

test('a consumer that holds the whole lease limit does not starve the others', async (t) => {
  await using queue = await open('NORMAL');
  await queue.send(names('m', 300));
  for (let i = 0; i < 4; i++) t.is((await queue.receive()).length, 32);
  t.is((await queue.receive({ clientId: 'c2' })).length, 16);
  t.is((await queue.receive({ clientId: 'c3' })).length, 14);
  await t.throwsAsync(queue.receive(), { message: /OVERLOADED/ });
  t.deepEqual((await queue.describe()).limits, [
    { topic: plain.name, queueId: 0, key: 'limits.leasesPerQueue' },
  ]);
});

test('the health check reports a consumer group while the lease limit refuses its receives', async (t) => {
  await using queue = await open('NORMAL');
  const { world } = queue;
  const { quotas } = world.leader;
  await queue.send(names('m', 300));
  const [{ handle } = { handle: '' }] = await queue.receive();
  for (let i = 0; i < 3; i++) await queue.receive();
  t.deepEqual(quotas.problems(), []);
  await t.throwsAsync(queue.receive(), { message: /"limit":"limits.leasesPerQueue"/ });
  t.regex(quotas.problems().join(), /^a quota .* workers uses 100 % of limits.leasesPerQueue/);
  const run = { handle, count: 32, invisibleMs: 0, isUntouched: true, ...keys };
  await world.value((reply) => world.leader.giveBacks.giveBack(run, reply));
  t.deepEqual(quotas.problems(), []);
});

test('checkpoints, images and transfers keep parked leases, and a checkpoint writes only changed blocks', async (t) => {
  await using queue = await open('FIFO');
  const { world } = queue;
  await queue.fail(1024);
  world.nowMs += retryMs;
  for (let round = 0; round < 2; round++) {
    await world.store.checkpoint(world.log.last);
    await queue.ack(await queue.receive());
    await world.store.checkpoint(world.log.last);
    const image = imageOf(world.store.state);
    const copy = new ReplicatedState(noQueues, dedupWindow);
    decodeImage(image, copy);
    world.store = await world.reopened();
    world.elect();
    t.true(imageOf(copy).equals(image));
    t.deepEqual([copy.topics.leased.size, world.store.state.topics.leased.size], [1, 1]);
    t.deepEqual(
      [...queue.progress.leases],
      [...(copy.topics.get(plain.name)?.progress(keys.group, 0)?.leases ?? [])],
    );
  }
  const moved = importProgress(exportProgress(queue.progress, 500)).leases;
  t.deepEqual([moved.size, moved.parked.nextDueMs], [960, world.nowMs + 500]);
  const [source, target] = [world.store.state, new ReplicatedState(noQueues, dedupWindow)];
  const arrived = target.topics.create(plain);
  const items = encodeItems(source, source.topics.topicsOf(keys.group), 500);
  applyItems(target, Buffer.concat([...items]), 0);
  t.deepEqual([...(arrived.progress(keys.group, 0)?.leases ?? [])], [...moved]);
  const rows = new RetryRows();
  const writes = (whole: boolean): string[] =>
    Array.from(rows.capture(world.store.state.topics, whole), ({ type }) => type);
  t.is(writes(true).length, 4);
  await queue.receive();
  t.deepEqual(writes(false), ['del', 'put']);
  world.nowMs += retryMs;
  await world.value((reply) =>
    world.leader.consumerGroups.change({ kind: 'delete', group: keys.group }, reply),
  );
  t.deepEqual(writes(false), ['del', 'del', 'del', 'del']);
  t.is(world.store.state.topics.retries.counts.total(), 0);
});

test('a reset ends parked leases without listing them', async (t) => {
  await using queue = await open('NORMAL');
  await queue.fail(640);
  const positions = [{ queueId: 0, queueOffset: 639 }];
  await queue.world.value((reply) =>
    queue.world.leader.resets.reset({ positions, dryRun: false, ...keys }, reply),
  );
  t.true((queue.world.log.batches.at(-1)?.bytes ?? Infinity) < 500);
  queue.world.nowMs += retryMs;
  t.deepEqual(await queue.drain(), ['old639']);
});

test('parked messages without attempts become dead letters', async (t) => {
  await using queue = await open('NORMAL');
  const { world } = queue;
  await queue.fail(64);
  const settings = { ...defaultGroupSettings, maxAttempts: 1 };
  await world.value((reply) =>
    world.leader.consumerGroups.change({ kind: 'set', group: keys.group, settings }, reply),
  );
  world.nowMs += retryMs;
  for (let i = 0; i < 4; i++) t.deepEqual(await queue.receive(), []);
  t.is(queue.progress.committed, 64);
  await queue.send(['last']);
  t.deepEqual(
    await queue.giveBack(await queue.receive(), 'failed'),
    [undefined],
    'a batch leaves a dead letter to the gateway',
  );
});

test('a batch of give-backs is one command, and reports each lost lease', async (t) => {
  await using queue = await open('NORMAL');
  await queue.send(names('m', 3));
  const deliveries = await queue.receive();
  await queue.ack(deliveries.slice(1, 2));
  t.deepEqual(await queue.giveBack([...deliveries, { handle: 'nonsense' }]), [[], [0, 1], [], undefined]);
  t.is(queue.world.log.batches.at(-1)?.recordCount, 1);
});

test('in data format 8, an expired filter finishes its parked retries in several entries, and a copy keeps them', async (t) => {
  await using queue = await open(
    'NORMAL',
    { filterExpiryMs: 1000 },
    { filter: { kind: 'tag', expression: 'a' } },
  );
  const [{ world }, count] = [queue, 2 * expiryStepMessages + 64];
  const other: Change = { clientId: 'c2', filter: { kind: 'tag', expression: 'b' }, pollMs: 20_000 };
  world.format = 8;
  await queue.fail(count);
  const [copy, before] = [queue.progress.copy(), exportProgress(queue.progress)];
  const skipped: string[] = [];
  world.host.onSkipped = ({ what }) => skipped.push(what);
  const { state } = world.store;
  const { onCommand } = state;
  const steps: number[] = [];
  state.onCommand = (command) => {
    if (command.kind === 'ack') steps.push(state.appliedIndex);
    onCommand?.(command);
  };
  world.leader.clientGone(receiveRequest().clientId);
  world.issue((reply) => world.leader.receives.receive(receiveRequest(other), reply));
  for (let round = 0; round < 30; round++) await tick(world, 500);
  t.is(queue.progress.leases.size, 0);
  t.is(new Set(steps).size, 3);
  t.regex(skipped.join().replaceAll(',', ''), new RegExp(` ${count} `));
  t.true(exportProgress(copy).equals(before));
});
