import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MessageStamp } from '../../chaos/client/messages.ts';
import { ProduceLink } from '../../chaos/client/produce-link.ts';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { allocatedBytes, mib } from '../queue-files/capped-cluster.ts';
import type { BenchCase, CaseContext } from '../support/case.ts';
import { killOnAbort } from '../support/child.ts';
import { MessageIds } from '../support/ids.ts';
import { median } from '../support/median.ts';
import { peakRssBytes, processUse } from '../support/proc.ts';
import {
  formatNumbers,
  target,
  type CaseResult,
  type Measurement,
  type TargetVerdict,
} from '../support/result.ts';

const frameMessages = 1000;
const framesInFlight = 4;
/** Enough for an order id. */
const bodyBytes = 16;
const hourMs = 3_600_000;
/** The timeouts use this many random delivery times, so that the load generator only has to copy templates. */
const timeouts = { times: 65_536, fromMs: 2 * hourMs, toMs: 7 * 24 * hourMs } as const;
const burstMax = 1_000_000;
const progressMessages = 1_000_000;
const bystanderDelayMs = 200;
/** The bystander starts this long before the burst, so that its first connection is not measured. */
const warmUpMs = 2000;
const retryMs = 100;
const patient = { timeoutMs: 120_000 } as const;

/** Uses a single broker, because every replica stores the same messages. */
export const manyDelays: BenchCase = {
  name: 'many-delays',
  title: 'one broker with --delays pending messages, a burst beside them, and a crash',
  onDemand: true,
  skipsWarmUp: true,
  async run(rig, context) {
    const dataDir = join(rig.cluster.dataDir, this.name);
    try {
      await using cluster = await LocalCluster.start({
        brokers: 1,
        dataDir,
        logLevel: 'warn',
        env: context.brokerEnv,
      });
      using _ = killOnAbort(cluster, context.signal);
      const addresses = cluster.brokers.map(({ clientAddress }) => clientAddress);
      await using flotilla = await connect({ addresses });
      await using link = new ProduceLink({ addresses, ...patient });
      for (const name of ['timeouts', 'campaign', 'bystander'])
        await flotilla.admin.createTopic({ name }, patient);
      const phases = new Phases(cluster, flotilla, link, context);
      const burst = Math.min(context.delays, burstMax);
      const row = (phase: string, title: string, measured: Measurement): CaseResult => {
        context.log(`  ${title}: ${formatNumbers(measured.numbers)}`);
        return { name: `${this.name}-${phase}`, title, ...measured };
      };
      return [
        row('pending', `${context.delays} messages due within 7 days`, await phases.fill()),
        row('burst', `${burst} more due in one millisecond`, await phases.burst(burst)),
        row('restart', 'a restart after SIGKILL', await phases.restart()),
      ];
    } finally {
      await rm(dataDir, { recursive: true, force: true });
    }
  },
};

class Phases {
  readonly #cluster: LocalCluster;
  readonly #flotilla: Flotilla;
  readonly #link: ProduceLink;
  readonly #context: CaseContext;
  readonly #ids = new MessageIds();
  #sendRate = 0;
  #retries = 0;

  constructor(cluster: LocalCluster, flotilla: Flotilla, link: ProduceLink, context: CaseContext) {
    this.#cluster = cluster;
    this.#flotilla = flotilla;
    this.#link = link;
    this.#context = context;
  }

  async fill(): Promise<Measurement> {
    const { delays: count, log } = this.#context;
    const stamps = Array.from({ length: timeouts.times }, () => {
      const delayMs = timeouts.fromMs + Math.floor(Math.random() * (timeouts.toMs - timeouts.fromMs));
      return new MessageStamp('timeouts', bodyBytes, { deliveryMs: Date.now() + delayMs });
    });
    const [startedMs, before] = [performance.now(), processUse(this.#broker.pid).cpuMicros];
    for (let sent = 0; sent < count;) {
      const step = Math.min(progressMessages, count - sent);
      const rate = await this.#send(step, stamps);
      sent += step;
      const [rss, disk] = [processUse(this.#broker.pid).rssBytes, allocatedBytes(this.#cluster.dataDir)];
      log(
        `  ${sent} pending: ${Math.round(rate)} sent/s, RSS ${Math.round(rss / mib)} MiB ` +
          `(peak ${Math.round(this.#peakMiB)}), disk ${Math.round(disk / mib)} MiB`,
      );
    }
    this.#sendRate = (1000 * count) / (performance.now() - startedMs);
    return {
      numbers: {
        'sent/s': this.#sendRate,
        'send CPU us': (processUse(this.#broker.pid).cpuMicros - before) / count,
        'retried frames': this.#retries,
        'disk bytes/message': allocatedBytes(this.#cluster.dataDir) / count,
        'peak RSS MiB': this.#peakMiB,
      },
      targets: [this.#memoryTarget],
    };
  }

  async burst(count: number): Promise<Measurement> {
    const dueMs = await this.#scheduleBurst(count, (1500 * count) / this.#sendRate);
    await sleep(Math.max(0, dueMs - warmUpMs - Date.now()), undefined, { signal: this.#context.signal });
    const before = processUse(this.#broker.pid).cpuMicros;
    const lateMs = await this.#watchBurst(dueMs);
    const [rate, latestMs] = [(1000 * count) / (Date.now() - dueMs), Math.max(...lateMs)];
    return {
      numbers: {
        'enqueued/s': rate,
        'enqueue CPU us': (processUse(this.#broker.pid).cpuMicros - before) / count,
        'late p50 ms': median(lateMs),
        'late max ms': latestMs,
        'peak RSS MiB': this.#peakMiB,
      },
      targets: [
        target('rate', '50,000 enqueued per second', rate >= 50_000),
        target('isolation', 'another topic at most 200 ms late', latestMs <= 200),
        this.#memoryTarget,
      ],
    };
  }

  async restart(): Promise<Measurement> {
    const { name } = this.#broker;
    await this.#cluster.kill(name);
    const startedMs = performance.now();
    this.#cluster.restart(name);
    await this.#cluster.leader(patient);
    const { pending } = await this.#flotilla.admin.topic('timeouts', patient);
    return {
      numbers: { 'restart ms': performance.now() - startedMs, pending, 'peak RSS MiB': this.#peakMiB },
      targets: [
        target('pending', 'every message is still pending', pending === this.#context.delays),
        this.#memoryTarget,
      ],
    };
  }

  get #broker(): { readonly name: string; readonly pid: number } {
    const [broker] = this.#cluster.brokers;
    if (broker?.pid === undefined) throw new Error('the broker is not running');
    return { name: broker.name, pid: broker.pid };
  }

  get #peakMiB(): number {
    return peakRssBytes(this.#broker.pid) / mib;
  }

  get #memoryTarget(): TargetVerdict {
    return target('memory', 'RSS below 1 GiB', this.#peakMiB < 1024);
  }

  /** Returns the delivery time of the burst, which must follow its last send. `sendMs` estimates how long the sends take. */
  async #scheduleBurst(count: number, sendMs: number): Promise<number> {
    const deliveryMs = Math.ceil(Date.now() + sendMs + 2 * warmUpMs);
    await this.#send(count, [new MessageStamp('campaign', bodyBytes, { deliveryMs })]);
    if (Date.now() < deliveryMs - warmUpMs) return deliveryMs;
    this.#context.log('  sending the burst took longer than estimated; scheduling a later one');
    await this.#flotilla.admin.deleteTopic('campaign', patient);
    await this.#flotilla.admin.createTopic({ name: 'campaign' }, patient);
    return this.#scheduleBurst(count, 2 * sendMs);
  }

  /** Uses the templates in rotation. Returns the messages sent per second. */
  async #send(count: number, stamps: readonly MessageStamp[]): Promise<number> {
    const startedMs = performance.now();
    let left = count;
    const sendFrames = async (): Promise<void> => {
      while (left > 0) {
        const frame: Buffer[] = [];
        while (left > 0 && frame.length < frameMessages) {
          const stamp = stamps[left-- % stamps.length];
          if (stamp !== undefined) frame.push(stamp.message(this.#ids.next()));
        }
        await this.#sendFrame(frame);
      }
    };
    await Promise.all(Array.from({ length: framesInFlight }, sendFrames));
    return (1000 * count) / (performance.now() - startedMs);
  }

  /** Retries as the SDK does, because the broker refuses sends that outrun its paging. */
  async #sendFrame(frame: readonly Buffer[]): Promise<void> {
    const deadlineMs = performance.now() + patient.timeoutMs;
    for (;;) {
      const outcome = await this.#link.send(frame);
      if (outcome.kind === 'done') return;
      if (performance.now() > deadlineMs) throw new Error(`a send failed: ${JSON.stringify(outcome)}`);
      this.#retries += 1;
      await sleep(retryMs, undefined, { signal: this.#context.signal });
    }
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
      if (lateMs.length > 0 && (await flotilla.admin.topic('campaign', patient)).pending === 0) break;
      dueMs = await send();
    }
    return lateMs;
  }
}
