import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { joinClassicUsage, shareClassicUsage } from '../../../src/broker/workers/shared/classic-usage.ts';
import {
  BudgetHub,
  exactEveryMs,
  joinBudget,
  type LocalBudget,
} from '../../../src/broker/workers/shared/memory-budget.ts';
import {
  reportProcessMemory,
  sampleEveryMs,
  watchWorkerMemory,
} from '../../../src/broker/workers/shared/process-memory.ts';
import { defaultQuotas } from '../../../src/config/quotas.ts';
import { allRights } from '../../../src/gateway/access/rights.ts';
import { ClassicUsage } from '../../../src/gateway/classic/classic-usage.ts';
import { ClientReporter } from '../../../src/gateway/classic/client-reporter.ts';
import { Account } from '../../../src/net/memory/account.ts';
import { Admission } from '../../../src/net/memory/admission.ts';
import { MemoryBudget } from '../../../src/net/memory/budget.ts';
import { DeliveryMemory, deliveryMemoryLimits } from '../../../src/net/memory/delivery-memory.ts';
import { Upload, uploadLimits, Uploads } from '../../../src/net/memory/uploads.ts';
import { processMemory, workerMemories } from '../../../src/runtime/process-memory.ts';
import { MemoryGauge } from '../../../src/store/memory-gauge.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { fakePool, linkPair } from './support.ts';

const MiB = 1 << 20;
/** Deliveries may hold 16 of these. */
const messageBytes = 128 << 10;

/** Lets the messages between the processes arrive. */
async function settle(clock: FakeClock): Promise<void> {
  for (let turn = 0; turn < 100; turn += 1) {
    clock.advance(0);
    await nextTurn();
  }
}

/** One process of a broker, with its clients. */
class Process implements LocalBudget {
  readonly budget: MemoryBudget;
  readonly uploads: Uploads;
  readonly deliveries: DeliveryMemory;
  readonly link = linkPair();
  /** The consumers that hold a message. */
  readonly holders: Account[] = [];
  evicted = 0;
  refused = 0;

  constructor(limitBytes: number) {
    this.budget = new MemoryBudget(limitBytes);
    this.uploads = new Uploads(this.budget, { onRead: () => undefined, delayMs: 0 });
    this.deliveries = new DeliveryMemory(this.budget);
  }

  /** Adds consumers that each hold one message as soon as they are admitted. */
  consume(count: number): void {
    for (let left = count; left > 0; left -= 1) {
      const read = (): void => {
        const [message] = admission.admitNow([randomBytes(messageBytes)]) ?? [];
        if (message === undefined) return;
        const account = new Account(() => (this.evicted += 1), this.deliveries);
        account.hold(message);
        this.holders.push(account);
      };
      const admission = new Admission(read, this.deliveries);
      read();
    }
  }

  /** Adds uploads of 4 MiB that stop after their first chunk. */
  upload(count: number): Upload[] {
    return Array.from({ length: count }, () => {
      const upload = new Upload({
        readAheadBytes: 448 << 10,
        proceed: () => undefined,
        refuse: () => void (this.refused += 1),
      });
      this.uploads.update(upload, 64 << 10, 4 * MiB, 64 << 10);
      return upload;
    });
  }
}

async function broker(limitBytes = 32 * messageBytes) {
  const clock = new FakeClock();
  const [core, a, b] = [new Process(limitBytes), new Process(limitBytes), new Process(limitBytes)];
  const hub = new BudgetHub(core, clock);
  for (const worker of [a, b]) {
    joinBudget(worker.link.core.link, clock, worker);
    hub.add(worker.link.worker);
  }
  await settle(clock);
  return { core, a, b, clock };
}

const reserved = (uploads: readonly Upload[]): Upload[] =>
  uploads.filter(({ state }) => state === 'reserved');

test('a worker without waiting clients learns of a small drop only within a second', async (t) => {
  const { core, a, clock } = await broker();
  core.consume(1);
  await settle(clock);
  t.is(a.budget.others.bytes.deliveries, messageBytes);
  for (const holder of core.holders) holder.close();
  await settle(clock);
  t.is(a.budget.others.bytes.deliveries, messageBytes);
  clock.advance(exactEveryMs);
  await settle(clock);
  t.is(a.budget.others.bytes.deliveries, 0);
});

test('one worker can use the whole limit for deliveries, which a dead worker releases', async (t) => {
  const { core, a, b, clock } = await broker();
  a.consume(20);
  await settle(clock);
  t.is(a.holders.length, 16);
  core.consume(1);
  b.consume(1);
  await settle(clock);
  t.deepEqual([core.holders.length, b.holders.length], [0, 0]);
  a.link.exit();
  await settle(clock);
  t.deepEqual([core.holders.length, b.holders.length], [1, 1]);
});

test('a burst in all processes at once exceeds the limit by at most a window per worker', async (t) => {
  const { core, a, b, clock } = await broker();
  for (const each of [core, a, b]) each.consume(20);
  await settle(clock);
  t.deepEqual(
    [core, a, b].map(({ holders }) => holders.length),
    [16, 1, 1],
  );
});

test("a consumer keeps its messages while it waits for the core's confirmation", async (t) => {
  const { a, clock } = await broker();
  a.consume(1);
  const admitted = new Admission(() => t.fail(), a.deliveries).admit([randomBytes(messageBytes)]);
  await settle(clock);
  t.is((await admitted)?.length, 1);
  t.is(a.budget.waits.deliveries, 0);
});

test('a consumer that waits for a confirmation continues if the memory is freed before it is reported', async (t) => {
  const { a } = await broker();
  a.deliveries.charge(messageBytes);
  const admitted = new Admission(() => t.fail(), a.deliveries).admit([randomBytes(messageBytes)]);
  a.deliveries.refund(messageBytes);
  t.is((await admitted)?.length, 1);
});

test('a consumer gives its messages back if the core does not confirm in time', async (t) => {
  const { a } = await broker();
  a.link.exit();
  a.deliveries.charge(messageBytes);
  const admission = new Admission(() => t.fail(), a.deliveries);
  t.is(await admission.admit([randomBytes(messageBytes)]), undefined);
  t.true(admission.isWaiting);
  admission.close();
});

test('messages that are already held or reserved do not wait for a confirmation', async (t) => {
  const { a } = await broker();
  a.link.exit();
  const records = [randomBytes(messageBytes)];
  const [first, held, reserving] = [1, 2, 3].map(() => new Admission(() => undefined, a.deliveries));
  first?.admitNow(records);
  reserving?.grant();
  const admitted = Promise.all([held?.admit(records), reserving?.admit([randomBytes(messageBytes)])]);
  const results = await Promise.race([admitted, nextTurn([])]);
  t.deepEqual(
    results.map((result) => result?.length),
    [1, 1],
  );
});

test('a process with many waiting consumers leaves an equal share to another', async (t) => {
  const { a, b, clock } = await broker();
  a.consume(60);
  await settle(clock);
  b.consume(60);
  await settle(clock);
  for (let finished = 0; finished < 12; finished += 1) {
    a.holders.shift()?.close();
    await settle(clock);
  }
  t.deepEqual([a.holders.length, b.holders.length], [8, 8]);
});

test('stalled consumers are disconnected only for as long as those of another process wait', async (t) => {
  const { a, b, clock } = await broker();
  const stall = (): void => {
    for (let ms = 0; ms < deliveryMemoryLimits.stallMs; ms += 1000) a.deliveries.tick();
  };
  a.consume(16);
  await settle(clock);
  stall();
  t.is(a.evicted, 0);
  b.consume(3);
  await settle(clock);
  stall();
  await settle(clock);
  t.deepEqual([a.evicted, b.holders.length], [3, 3]);
});

test('a change below the step reaches the other processes at the next exact report', async (t) => {
  const { core, a, b, clock } = await broker();
  a.budget.add('transactions', 100);
  await settle(clock);
  t.is(core.budget.total('transactions'), 0);
  for (let reports = 0; reports < 2; reports += 1) {
    clock.advance(exactEveryMs);
    await settle(clock);
  }
  t.false(b.budget.tryAdd('transactions', b.budget.limitOf('transactions') - 99));
  a.budget.add('transactions', -100);
  await settle(clock);
  t.true(b.budget.tryAdd('transactions', b.budget.limitOf('transactions')));
});

test('uploads share their reservations, and a stalled one yields to an upload in another process', async (t) => {
  const { core, a, b, clock } = await broker(64 * MiB);
  core.budget.add('uploads', 5 * MiB);
  await settle(clock);
  const first = a.upload(6);
  await settle(clock);
  t.is(reserved(first).length, 6);
  a.uploads.tick(uploadLimits.stallMs + 1);
  t.is(a.refused, 0);
  const second = b.upload(1);
  await settle(clock);
  t.is(reserved(second).length, 0);
  a.uploads.tick(uploadLimits.stallMs + 1);
  await settle(clock);
  t.deepEqual([a.refused, reserved(second).length], [6, 1]);
});

test('a flood of uploads in one process neither starves nor displaces those of another', async (t) => {
  const { core, a, b, clock } = await broker(64 * MiB);
  core.budget.add('uploads', 5 * MiB);
  await settle(clock);
  const flood = a.upload(100);
  await settle(clock);
  a.uploads.tick(0);
  await settle(clock);
  const few = b.upload(2);
  await settle(clock);
  t.true(a.refused > 0);
  t.is(b.refused, 0);
  for (const upload of reserved(flood).slice(0, 2)) a.uploads.close(upload);
  a.uploads.tick(0);
  await settle(clock);
  t.is(reserved(few).length, 2);
});

test("a user's classic connections count across workers, and a dead worker's are released", async (t) => {
  const [clock, pool, coreUsage] = [new FakeClock(), fakePool(), new ClassicUsage()];
  const quotas = { ...defaultQuotas, classicConnectionsPerUser: 3 };
  const client = {
    clientId: 'app',
    address: '',
    language: '',
    version: 0,
    producerGroups: [],
    consumers: [],
  };
  const connect = async (usage: ClassicUsage, user: string): Promise<string | undefined> => {
    const backend = new FakeBackend([{ name: 'b0', address: '', live: true }]);
    const reporter = new ClientReporter(backend, 'g0', (error) => t.fail(String(error)), { quotas, usage });
    reporter.close();
    const peer = { rebalance: () => undefined, check: () => undefined, call: () => Promise.resolve(null) };
    return (await reporter.register(peer, client, { ...allRights, user }))?.code;
  };
  const start = async (): Promise<{ usage: ClassicUsage; exit: () => void }> => {
    const [pair, usage] = [linkPair(), new ClassicUsage()];
    joinClassicUsage(pair.core.link, usage, clock);
    pool.start(pair);
    await settle(clock);
    return { usage, exit: pair.exit };
  };
  shareClassicUsage(pool, coreUsage, clock);
  await connect(coreUsage, 'ann');
  const [a, b] = [await start(), await start()];
  for (const user of ['ann', 'ann', '']) t.is(await connect(a.usage, user), undefined);
  await settle(clock);
  for (const usage of [coreUsage, b.usage, (await start()).usage]) {
    t.is(await connect(usage, 'ann'), 'LIMIT_EXCEEDED');
    t.is(usage.of('g0').total.rows, 4);
  }
  a.exit();
  await settle(clock);
  t.is(b.usage.of('g0').total.rows, 1);
  t.is(await connect(b.usage, 'ann'), undefined);
});

test("S53: a worker's memory counts toward the limit, without its garbage, until it exits", async (t) => {
  const [clock, pool, pair] = [new FakeClock(), fakePool(), linkPair()];
  const limits = { limitBytes: 1024 * MiB, heapLimitBytes: Infinity };
  let heapBytes = 900 * MiB;
  const worker = {
    ...limits,
    sample: () => ({ heapBytes, externalBytes: 10 * MiB }),
    collected: () => Promise.resolve((heapBytes = 500 * MiB)),
  };
  const core = {
    ...limits,
    sample: () => ({ ...processMemory(0).sample(), heapBytes: 100 * MiB, externalBytes: 0 }),
    collected: () => Promise.all(Array.from(workerMemories, (each) => each.collected())),
  };
  const gauge = new MemoryGauge({ process: core, bufferBytes: 0, expected: () => 0 });
  watchWorkerMemory(pool);
  reportProcessMemory(pair.core.link, worker, clock);
  pool.start(pair);
  clock.advance(sampleEveryMs);
  await settle(clock);
  gauge.measure();
  await settle(clock);
  t.is(gauge.use().ratio, (64 + 150 + 64 + 750 + 10) / 1024);
  pair.exit();
  gauge.measure();
  t.is(gauge.use().ratio, (64 + 150) / 1024);
});
