import { assert } from '../../../src/errors/flotilla-error.ts';
import { changeGroup, describeGroup, retryGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { ack, changeInvisible, giveBackLeases, receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { defaultGroupSettings, groupLimits } from '../../../src/model/groups.ts';
import { parseHandle } from '../../../src/store/consumers/handle.ts';
import { messageIdOf } from '../../client/messages.ts';
import { decodeRecord } from '../../live/drain/stored-message.ts';
import type { SimCluster } from '../world/cluster.ts';
import { Calls, sendOf } from './calls.ts';

const keys = { group: 'invoicing', topic: 'invoices' };
const invisibleMs = 3000;
const longMs = groupLimits.retryDelayMs;
const remedies = ['retry', 'deadLetter', 'shorterPolicy', 'lowerLimit'] as const;
/** A round fails if its retries still wait after this many remedies, each of which is followed by a poll of 200 ms. */
const remediesMax = 100;

/** Jobs that fail and wait for hours, beside jobs that run for hours. An operator's remedy must end only the waits (S178). */
export class SimWaitingRetries {
  readonly #cluster: SimCluster;
  readonly #calls: Calls;
  /** The jobs of the current round that have not been delivered. */
  readonly #fresh = new Set<string>();
  /** The receipt handles of the jobs whose leases have been extended. */
  readonly #running = new Map<string, string>();
  #sent = 0;
  #isStopped = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#calls = new Calls(cluster, 'invoicer');
  }

  async run(): Promise<void> {
    const format = (): number => this.#cluster.leader?.replica?.node.format ?? 0;
    while (!this.#isStopped && format() < dataFormats.hastenedRetries) await this.#calls.sleep(300);
    if (format() < dataFormats.hastenedRetries) return;
    const config = { name: keys.topic, type: 'NORMAL', queues: 1, permission: 'READ_WRITE' } as const;
    await this.#calls.done(createTopic, () => config);
    // Even a short run tries every remedy.
    for (let round = 0; round < remedies.length || !this.#isStopped; round++)
      await this.#round(remedies[round % remedies.length] ?? 'retry');
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #round(remedy: (typeof remedies)[number]): Promise<void> {
    await this.#configure(groupLimits.attempts, longMs);
    for (let count = 0; count < 6; count++) {
      const id = messageIdOf('invoice', this.#sent++);
      this.#fresh.add(id);
      await this.#calls.done(send, () => sendOf(keys.topic, id));
    }
    await this.#work();
    for (let count = 0; (await this.#lag()) > this.#running.size; count++) {
      assert(count < remediesMax, `retries still wait after the remedy ${remedy} (S178)`);
      await this.#apply(remedy);
      await this.#work();
      this.#cluster.effect('waiting retries remedied');
    }
    for (const handle of this.#running.values()) await this.#ack(handle);
    this.#running.clear();
  }

  /** A round repeats its remedy, because a late copy of an earlier request may start another wait or restore the settings. */
  async #apply(remedy: (typeof remedies)[number]): Promise<void> {
    if (remedy === 'shorterPolicy') return this.#configure(groupLimits.attempts, 1);
    if (remedy === 'lowerLimit') return this.#configure(1, longMs);
    const positions = [{ queueId: 0, from: 0, to: 2 ** 32, generation: 0 }];
    const options = { deadLetter: remedy === 'deadLetter', includeExtended: false, dryRun: false };
    return void (await this.#calls.done(retryGroup, () => ({ ...keys, positions, ...options })));
  }

  async #configure(maxAttempts: number, delayMs: number): Promise<void> {
    const settings = {
      ...defaultGroupSettings,
      maxAttempts,
      retry: { kind: 'list', delaysMs: [delayMs] },
    } as const;
    await this.#calls.done(changeGroup, () => ({ kind: 'set', group: keys.group, settings }) as const);
  }

  async #lag(): Promise<number> {
    const { queues } = await this.#calls.done(describeGroup, () => keys.group);
    return queues.find(({ topic }) => topic === keys.topic)?.lag ?? 0;
  }

  async #work(): Promise<void> {
    const lease = { invisibleMs, autoRenew: false, clientId: 'invoicer', attemptId: '' };
    const request = {
      ...keys,
      ...lease,
      filter: { kind: 'tag', expression: '*' },
      batchSize: 8,
      pollMs: 200,
    } as const;
    const deliveries = await this.#calls.done(receive, () => ({ ...request, attemptId: `a${this.#sent++}` }));
    await Promise.all(
      deliveries.map(({ record, handle }, at) => this.#handle(decodeRecord(record).value, handle, at)),
    );
  }

  async #handle(id: string, handle: string, at: number): Promise<void> {
    // Both times come from the leader's clock, so the check also holds if that clock jumps.
    const isEarly = deadlineOf(handle) - invisibleMs < deadlineOf(this.#running.get(id) ?? '');
    assert(!isEarly, `the running job ${id} was delivered again (S178)`);
    this.#running.delete(id);
    if (!this.#fresh.delete(id)) await this.#ack(handle);
    else if (at % 3 === 0) await this.#extend(id, handle);
    else
      await this.#calls.attempt(giveBackLeases, {
        ...keys,
        handle,
        count: 1,
        invisibleMs: 0,
        isByPolicy: true,
      });
  }

  async #extend(id: string, handle: string): Promise<void> {
    for (;;) {
      const change = { ...keys, handle, invisibleMs: longMs, operationId: handle };
      const outcome = await this.#calls.attempt(changeInvisible, change);
      if (outcome.kind === 'done') return void this.#running.set(id, outcome.value);
      if (outcome.kind === 'refused' && outcome.code === 'RECEIPT_INVALID') return undefined;
      await this.#calls.sleep(30);
    }
  }

  async #ack(handle: string): Promise<void> {
    await this.#calls.done(ack, () => ({ ...keys, entries: [{ handle, messageId: '' }] }));
  }
}

function deadlineOf(handle: string): number {
  return parseHandle(handle)?.deadlineMs ?? 0;
}
