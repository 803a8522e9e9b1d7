import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import type { BenchCase, CaseContext } from '../support/case.ts';
import { killOnAbort } from '../support/child.ts';
import { median } from '../support/median.ts';
import { processUse } from '../support/proc.ts';
import { target, type Measurement } from '../support/result.ts';

const batchMessages = 1000;
const senders = 4;
const bystanderDelayMs = 200;
/** The bystander starts this long before the burst, so that its first connection is not measured. */
const warmUpMs = 2000;
const patient = { timeoutMs: 60_000 } as const;

/** Uses a single broker, because every replica stores the same messages. */
export const manyDelays: BenchCase = {
  name: 'many-delays',
  title: 'one broker with --delays pending messages, which are all due in the same millisecond',
  onDemand: true,
  skipsWarmUp: true,
  async run(rig, context) {
    const dataDir = join(rig.cluster.dataDir, this.name);
    const sets = ['commitLog.segmentBytes=1GiB'];
    try {
      await using cluster = await LocalCluster.start({
        brokers: 1,
        dataDir,
        sets,
        logLevel: 'warn',
        env: context.brokerEnv,
      });
      using _ = killOnAbort(cluster, context.signal);
      const [broker] = cluster.brokers;
      if (broker?.pid === undefined) throw new Error('the broker has not started');
      await using flotilla = await connect({ addresses: broker.clientAddress });
      for (const name of ['trial', 'campaign', 'bystander'])
        await flotilla.admin.createTopic({ name }, patient);
      const title = `${context.delays} delayed messages`;
      return [{ name: this.name, title, ...(await new Campaign(flotilla, broker.pid, context).measure()) }];
    } finally {
      await rm(dataDir, { recursive: true, force: true });
    }
  },
};

class Campaign {
  readonly #flotilla: Flotilla;
  readonly #pid: number;
  readonly #context: CaseContext;
  #rssBytes = 0;

  constructor(flotilla: Flotilla, pid: number, context: CaseContext) {
    this.#flotilla = flotilla;
    this.#pid = pid;
    this.#context = context;
  }

  async measure(): Promise<Measurement> {
    const { delays: count, log, signal } = this.#context;
    // The delivery time must follow the last send, so a trial estimates how long the sends take.
    const trialRate = await this.#fill(
      'trial',
      Math.min(Math.ceil(count / 10), 1_000_000),
      Date.now() + 86_400_000,
    );
    await this.#flotilla.admin.deleteTopic('trial', patient);
    const dueMs = Math.ceil(Date.now() + 2 * warmUpMs + (1500 * count) / trialRate);
    log(`  the messages are due at ${new Date(dueMs).toISOString()}`);
    const sendRate = await this.#fill('campaign', count, dueMs);
    if (Date.now() > dueMs)
      throw new Error('the messages were due before all were sent; run the case on a quiet machine');
    const pendingMiB = this.#rssBytes / 2 ** 20;
    await sleep(Math.max(0, dueMs - warmUpMs - Date.now()), undefined, { signal });
    const before = processUse(this.#pid).cpuMicros;
    const lateMs = await this.#watchBurst(dueMs);
    const [rate, peakMiB, latestMs] = [
      (1000 * count) / (Date.now() - dueMs),
      this.#rssBytes / 2 ** 20,
      Math.max(...lateMs),
    ];
    return {
      numbers: {
        'sent/s': sendRate,
        'pending RSS MiB': pendingMiB,
        'peak RSS MiB': peakMiB,
        'enqueued/s': rate,
        'enqueue CPU us': (processUse(this.#pid).cpuMicros - before) / count,
        'late p50 ms': median(lateMs),
        'late max ms': latestMs,
      },
      targets: [
        target('memory', 'RSS below 1 GiB', peakMiB < 1024),
        target('rate', '50,000 enqueued per second', rate >= 50_000),
        target('isolation', 'another topic at most 200 ms late', latestMs <= 200),
      ],
    };
  }

  /** Returns the messages sent per second. */
  async #fill(topic: string, count: number, dueMs: number): Promise<number> {
    const batch = Array.from({ length: batchMessages }, () => ({ value: 'x', deliverAt: new Date(dueMs) }));
    const startedMs = performance.now();
    let left = count;
    const send = async (): Promise<void> => {
      while (left > 0) {
        const messages = batch.slice(0, left);
        left -= messages.length;
        if ((count - left) % 5_000_000 === 0) this.#context.log(`  ${count - left} sent`);
        await this.#flotilla.sendBatch(topic, messages, patient);
        this.#sampleMemory();
      }
    };
    await Promise.all(Array.from({ length: senders }, send));
    return (1000 * count) / (performance.now() - startedMs);
  }

  /** Sends delayed messages to another topic, one at a time, until the burst is over. Returns how late a reader got each. */
  async #watchBurst(fromMs: number): Promise<number[]> {
    const flotilla = this.#flotilla;
    const lateMs: number[] = [];
    const send = async (): Promise<number> => {
      const deliverAt = new Date(Date.now() + bystanderDelayMs);
      await flotilla.send('bystander', 'x', { deliverAt, ...patient });
      return deliverAt.getTime();
    };
    let dueMs = await send();
    for await (const _ of flotilla.reader('bystander', { follow: true, signal: this.#context.signal })) {
      if (Date.now() >= fromMs) lateMs.push(Date.now() - dueMs);
      this.#sampleMemory();
      if (lateMs.length > 0 && (await flotilla.admin.topic('campaign', patient)).pending === 0) break;
      dueMs = await send();
    }
    return lateMs;
  }

  #sampleMemory(): void {
    this.#rssBytes = Math.max(this.#rssBytes, processUse(this.#pid).rssBytes);
  }
}
