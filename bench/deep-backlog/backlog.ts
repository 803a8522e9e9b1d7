import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../src/client/index.ts';
import { listSegments, paths } from '../../src/commitlog/format/paths.ts';
import type { LocalBroker, LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { readMetric } from '../support/metrics.ts';
import { PackSender } from '../support/packs.ts';
import { processUse } from '../support/proc.ts';
import { evict, preload } from './page-cache.ts';
import { messagesPerKey } from './plan.ts';

export const bodyBytes = 32;
export const backlogTopic = 'backlog';

const packsInFlight = 16;
/** An upper bound on the bytes that are appended between two evictions. */
const appendedBytes = 16 * 2 ** 20;
/** An upper bound on the unused space at the end of the active segment's file. */
const unusedBytes = 16 * 2 ** 20;
const progressMs = 10_000;
/** The timeout of a lookup, a restart and the wait for background work. It is long, so that slow results are still reported. */
const timeoutMs = 600_000;
const idleSampleMs = 500;
/** A broker that uses less than this fraction of a core has no background work left. */
const idleShare = 0.15;

/** A topic of small messages on a single broker. One message in ten has a unique key. */
export class Backlog {
  readonly #cluster: LocalCluster;
  readonly #log: (line: string) => void;
  #messages = 0;

  constructor(cluster: LocalCluster, log: (line: string) => void) {
    this.#cluster = cluster;
    this.#log = log;
  }

  get messages(): number {
    return this.#messages;
  }

  get broker(): LocalBroker & { readonly pid: number } {
    const [broker] = this.#cluster.brokers;
    if (broker?.pid === undefined) throw new Error('the broker has not started');
    return { ...broker, pid: broker.pid };
  }

  async logBytes(): Promise<number> {
    return (await readMetric(this.broker.adminAddress, /^flotilla_log_bytes$/u)) ?? Number.NaN;
  }

  /** Sends full packs until the topic has at least `total` messages. */
  async fillTo(total: number): Promise<void> {
    const nextKey = (): string | undefined => {
      const ordinal = this.#messages++;
      return ordinal % messagesPerKey === 0 ? keyOf(ordinal / messagesPerKey) : undefined;
    };
    const shape = { topic: backlogTopic, bodyBytes, keyOf: nextKey };
    await using sender = await PackSender.connect(this.broker.clientAddress, shape);
    const sendPacks = async (): Promise<void> => {
      while (this.#messages < total)
        if ((await sender.sendPack()) === 0) throw new Error('the broker did not store a pack of messages');
    };
    const progress = setInterval(() => {
      this.#log(`  sent ${this.#messages.toLocaleString('en-US')} of ${total.toLocaleString('en-US')}`);
    }, progressMs);
    try {
      await Promise.all(Array.from({ length: packsInFlight }, sendPacks));
    } finally {
      clearInterval(progress);
    }
  }

  /**
   * Evicts the broker's files from the page cache, except for the end of the log. A running broker would have those pages cached,
   * and without them an append must first read the page that it changes.
   */
  async evictOld(): Promise<void> {
    const { dataDir } = this.broker;
    await evict(dataDir);
    const base = listSegments({ disk: systemDisk, dir: dataDir }).at(-1) ?? 0;
    const path = paths.segment(dataDir, base);
    await preload(path, Math.max(0, systemDisk.size(path) - unusedBytes), unusedBytes + appendedBytes);
  }

  /** Waits until the broker has finished its background work, such as indexing. */
  async settle(): Promise<void> {
    const { pid } = this.broker;
    for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs += idleSampleMs) {
      const before = processUse(pid).cpuMicros;
      await sleep(idleSampleMs);
      if (processUse(pid).cpuMicros - before < idleShare * idleSampleMs * 1000) return;
    }
    throw new Error(`the broker is still busy ${timeoutMs / 1000} s after the last request`);
  }

  /**
   * Searches the whole topic for the key of one message, and returns the duration in milliseconds.
   * @param share selects the message, from 0 for the oldest to just below 1 for the newest
   */
  async lookUp(share: number): Promise<number> {
    await using flotilla = await connect({ addresses: this.broker.clientAddress });
    const key = keyOf(Math.floor((share * this.#messages) / messagesPerKey));
    const startedAt = performance.now();
    const { messages, next } = await flotilla.admin.messages({ topic: backlogTopic, key }, { timeoutMs });
    if (next !== undefined) throw new Error(`the search for the key ${key} timed out`);
    if (messages.length !== 1)
      throw new Error(`found ${messages.length} messages with the unique key ${key}`);
    return performance.now() - startedAt;
  }

  /** Kills the broker, runs `whileDown`, and returns the milliseconds from starting the broker until it is ready. */
  async restart(whileDown?: () => Promise<void>): Promise<number> {
    const { name } = this.broker;
    await this.#cluster.kill(name, 'SIGKILL');
    await whileDown?.();
    const startedAt = performance.now();
    this.#cluster.restart(name);
    await this.#cluster.waitReady({ name, timeoutMs });
    return performance.now() - startedAt;
  }
}

/** All keys have the same length, so that the size of a message does not depend on the backlog. */
function keyOf(ordinal: number): string {
  return ordinal.toString(36).padStart(8, '0');
}
