import { assert } from '../../../src/errors/flotilla-error.ts';
import { ack, giveBackLeases, receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { createTopic, updateTopic } from '../../../src/gateway/operations/topics.ts';
import { prepareEncoded } from '../../../src/gateway/validate/prepare-encoded.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { encodeMessage } from '../../../src/model/message/encode-message.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import type { Delivery } from '../../../src/store/api.ts';
import type { SimCluster } from '../world/cluster.ts';
import { Calls } from './calls.ts';
import { hasLag } from './lag.ts';
import { ackOf } from './transfers.ts';

const topic = 'bookings';
const group = 'bookkeepers';
const accounts = 6;
/** The queue counts after the first. Each moves most accounts, and some move back to an earlier queue. */
const queueCounts = [2, 3, 5, 6];
/** Each account gets one booking per queue count, even if the load ends earlier. */
const bookingsMin = (queueCounts.length + 1) * accounts;

/**
 * A FIFO topic that gains queues while one account's first booking keeps failing. No booking may overtake an earlier one of its
 * account (C22). The failure lasts until all other accounts are finished, so the run cannot end if they wait for it.
 */
export class SimGrowingTopic {
  readonly #cluster: SimCluster;
  readonly #calls: Calls;
  readonly #failingAccount: number;
  /** The bookings that no worker has begun to acknowledge, in ascending order. */
  readonly #unfinished = new Set<number>();
  #bookings = 0;
  #isStopped = false;
  #isSent = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#calls = new Calls(cluster, 'booker');
    this.#failingAccount = cluster.choices.stream('failing account').below(accounts);
  }

  /** The number of finished bookings. After a short load, most bookings remain to be sent, over a network that still loses requests. */
  get progress(): number {
    return this.#bookings - this.#unfinished.size;
  }

  /** Runs until every booking is finished. */
  async run(): Promise<void> {
    while ((this.#cluster.leader?.replica?.node.format ?? 0) < dataFormats.groupBarriers) {
      if (this.#isStopped) return;
      await this.#calls.sleep(500);
    }
    const config = { name: topic, type: 'FIFO', queues: 1, permission: 'READ_WRITE' } as const;
    await this.#calls.done(createTopic, () => config);
    await receiveFor(this.#calls, 'bookkeeper0');
    await Promise.all([this.#produce(), this.#work('bookkeeper0'), this.#work('bookkeeper1')]);
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #produce(): Promise<void> {
    const calls = this.#calls;
    for (let booking = 0; !this.#isStopped || booking < bookingsMin; booking++) {
      const queues = queueCounts[booking / accounts - 1];
      if (queues !== undefined) {
        await calls.done(updateTopic, () => ({ name: topic, queues }));
        this.#cluster.effect('FIFO topic gained queues');
      }
      this.#unfinished.add(booking);
      this.#bookings += 1;
      const messageGroup = `account${booking % accounts}`;
      const message = encodeMessage({ topic, id: String(booking), messageGroup, body: 'booking', bornMs: 0 });
      await calls.done(send, () => prepareEncoded({ message }, 0));
      await calls.sleep(200);
    }
    this.#isSent = true;
  }

  async #work(name: string): Promise<void> {
    const calls = new Calls(this.#cluster, name);
    const random = this.#cluster.choices.stream(name);
    // An ack that was sent too late has no effect, so the workers continue while the leader has unfinished messages.
    while (!this.#isSent || this.#unfinished.size > 0 || hasLag(this.#cluster, topic, group)) {
      const deliveries = await receiveFor(calls, name);
      this.#checkOrder(deliveries.map(bookingOf));
      const unlucky = !this.#isStopped && random.chance(0.3) ? random.below(accounts) : undefined;
      const failed = deliveries.filter((one) => this.#fails(bookingOf(one) % accounts, unlucky));
      const finished = deliveries.filter((one) => !failed.includes(one));
      for (const delivery of finished) this.#unfinished.delete(bookingOf(delivery));
      if (finished.length > 0) await calls.done(ack, () => ({ ...ackOf(topic, finished), group }));
      const retry = { group, topic, count: 1, invisibleMs: 1500, isUntouched: true };
      for (const { handle } of failed) await calls.attempt(giveBackLeases, { handle, ...retry });
    }
  }

  #fails(account: number, unlucky: number | undefined): boolean {
    if (account !== this.#failingAccount) return account === unlucky;
    return !this.#isSent || [...this.#unfinished].some((booking) => booking % accounts !== account);
  }

  #checkOrder(batch: readonly number[]): void {
    for (const [at, booking] of batch.entries())
      for (const earlier of this.#unfinished)
        if (earlier < booking && earlier % accounts === booking % accounts)
          assert(
            batch.slice(0, at).includes(earlier),
            `booking ${booking} overtook booking ${earlier} (C22)`,
          );
  }
}

function bookingOf({ record }: Delivery): number {
  return Number(messageView.messageId(record, 0));
}

function receiveFor(calls: Calls, clientId: string): Promise<readonly Delivery[]> {
  const wanted = {
    group,
    topic,
    filter: { kind: 'tag', expression: '*' },
    batchSize: 4,
    pollMs: 1000,
  } as const;
  return calls.done(receive, () => ({
    invisibleMs: 3000,
    autoRenew: false,
    clientId,
    attemptId: '',
    ...wanted,
  }));
}
