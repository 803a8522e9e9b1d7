import { done, type Checked, type Failure, type Outcome } from '../../../errors/outcome.ts';
import { isUnavailable } from '../../../errors/retry-policy.ts';
import type { Batch, Feed, FeedOptions, HostedConsumer, Subscription } from '../../../gateway/api.ts';
import type { ClientContext } from '../context.ts';
import type { Consumer, ConsumerListener, Delivery, Settlement, Transaction } from '../contracts.ts';
import { readStored } from '../stored/decode.ts';
import { LeaseSettler, type Lease } from './lease-settler.ts';
import { Ledger } from './ledger.ts';

/** Consumes a queue, or a durable or shared subscription, as a member of its consumer group. */
export class GroupConsumer implements Consumer {
  readonly #context: ClientContext;
  readonly #subscription: Subscription;
  readonly #listener: ConsumerListener;
  readonly #hosted: HostedConsumer;
  readonly #settler: LeaseSettler;
  readonly #ledger: Ledger<Lease>;
  #feed: Feed | undefined;
  /** `leaderless` pauses the feed until the next tick. */
  #state: 'open' | 'leaderless' | 'stopped' | 'closed' = 'open';

  constructor(context: ClientContext, subscription: Subscription, listener: ConsumerListener) {
    this.#context = context;
    this.#subscription = subscription;
    this.#listener = listener;
    this.#hosted = context.store.hostConsumer(context.clientId);
    this.#settler = new LeaseSettler(context, subscription, (failure) =>
      failure === undefined ? this.resume() : this.#fail(failure),
    );
    this.#ledger = new Ledger(this.#settler, listener);
  }

  start(selection: Pick<FeedOptions, 'filter' | 'isSelective'>): Checked<Consumer> {
    const feed = this.#subscription.feed(
      { clientId: this.#hosted.clientId, leaseMs: 0, isOrdered: true, ...selection },
      {
        isFull: () => this.#state !== 'open' || this.#settler.isGivingBack || this.#listener.isFull(),
        deliver: (batch) => this.#deliver(batch),
        failed: (failure) => {
          if (!isUnavailable(failure.code)) this.#fail(failure);
          else if (this.#state === 'open') this.#state = 'leaderless';
        },
        threw: (error) => {
          this.#feed?.close();
          this.#context.onInternalError(error);
        },
      },
    );
    if (feed.kind === 'refused') return feed;
    this.#feed = feed.value;
    this.#feed.grant({ messages: 0, bytes: Infinity });
    this.#context.tickers.add(this);
    this.#context.tracked.consumes(this.#subscription.topic, this.#subscription.group);
    return done(this);
  }

  setCredit(credit: number): void {
    this.#feed?.setCredit(credit);
  }

  resume(): void {
    this.#feed?.pump();
  }

  drain(then: () => void): void {
    this.#feed?.drain(then);
  }

  settle(delivery: Delivery, settlement: Settlement, transaction?: Transaction): void {
    this.#ledger.settle(delivery, settlement, transaction);
  }

  flush(): Promise<Outcome<null>> {
    return this.#settler.flush();
  }

  async close(unsettled: 'released' | 'failed'): Promise<Outcome<null>> {
    this.#state = 'stopped';
    // A receive that is still waiting would lease the messages again as soon as they are given back.
    await new Promise<void>((resolve) => this.#feed?.close(resolve));
    this.#ledger.settleRemaining(unsettled);
    const outcome = await this.#settler.flush();
    this.#state = 'closed';
    this.tick();
    return outcome;
  }

  /** Renews the leases. A closed consumer continues to do so while an open transaction has settled some of its messages. */
  tick(): void {
    if (this.#state === 'closed' && !this.#ledger.isInTransaction) {
      this.#context.tickers.delete(this);
      return this.#hosted.leave();
    }
    this.#hosted.keepAlive();
    if (this.#state !== 'leaderless') return;
    this.#state = 'open';
    this.resume();
  }

  get #hasStopped(): boolean {
    return this.#state === 'stopped' || this.#state === 'closed';
  }

  #deliver({ deliveries }: Batch): number {
    const nowMs = Date.now();
    let unused = 0;
    let isBlocked = false;
    for (const { record, handle, attempt } of deliveries)
      for (const [index, stored] of readStored(record).entries()) {
        if (isBlocked || stored.isExpired(nowMs)) {
          this.#settler.settle({ handle, index }, isBlocked ? 'released' : 'accepted');
          if (!isBlocked) this.#context.dropped.expired += 1;
          unused += 1;
        } else {
          this.#ledger.add(stored, attempt, { handle, index });
          // The batch's size is bounded only before decompression.
          isBlocked = stored.fields.isCompressed && (this.#hasStopped || this.#listener.isFull());
        }
      }
    if (unused > 0) this.#feed?.grant({ messages: unused, bytes: 0 });
    this.#ledger.deliver();
    return 0;
  }

  #fail(failure: Failure): void {
    if (this.#hasStopped) return;
    this.#state = 'stopped';
    this.#feed?.close();
    this.#listener.failed(failure);
  }
}
