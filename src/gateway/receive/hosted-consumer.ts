import { done, type Checked, type Outcome, type Refusal } from '../../errors/outcome.ts';
import type { Credit } from '../../proto/consume/requests.ts';
import type { Delivery } from '../../store/api.ts';
import type { Feed, FeedOptions } from './feed.ts';
import { HeldLeases, type LeaseHolder } from './held-leases.ts';
import { Settlements, type SettledSubscription, type SettlementPolicy } from './settlements.ts';
import type { Subscription } from './subscription.ts';

/** What a hosted consumer receives, and how it proves to the leader that it is alive. */
export interface ConsumerRegistration {
  readonly subscription: Subscription;
  /** Stores the settlements. @default `subscription` */
  readonly settler?: SettledSubscription;
  readonly feed: Omit<FeedOptions, 'leaseMs' | 'resume'>;
  readonly keepAlive: (stopped: AbortSignal) => Promise<Outcome<null>>;
  readonly leave: () => Promise<unknown>;
}

/** The front's side of a hosted consumer. */
export interface ConsumerHost extends SettlementPolicy, LeaseHolder {
  /** The consumer leases no messages while this is true. Call `resume` once it is false again. */
  readonly isFull: () => boolean;
  readonly deliver: (deliveries: readonly Delivery[]) => void;
  /** Called when a failed receive call has paused the consumer. The next successful `keepAlive` resumes it. */
  readonly onPaused: (failure: Refusal) => void;
}

/**
 * A member of a consumer group that the broker runs on behalf of MQTT, AMQP or STOMP clients. Its leases end when it leaves, or
 * 10 s after its last `keepAlive`. To close it, call `stop`, flush its settlements, and call `leave`.
 */
export class HostedConsumer {
  readonly settlements: Settlements;
  readonly #registration: ConsumerRegistration;
  readonly #host: ConsumerHost;
  readonly #held: HeldLeases;
  readonly #stopped = new AbortController();
  #keepingAlive: Promise<Outcome<null>> | undefined;
  #feedClosed = Promise.resolve();
  #feed: Feed | undefined;
  #isPaused = false;

  constructor(registration: ConsumerRegistration, host: ConsumerHost) {
    this.#registration = registration;
    this.#host = host;
    this.#held = new HeldLeases(registration.subscription.clock, registration.subscription, host);
    this.settlements = new Settlements(
      registration.subscription.clock,
      registration.settler ?? registration.subscription,
      host,
      () => this.resume(),
    );
  }

  /** Controls the credit. It is undefined before `start`, after `stop`, and after a receive call has thrown. */
  get feed(): Pick<Feed, 'grant' | 'setCredit' | 'setFilter' | 'drain'> | undefined {
    return this.#feed;
  }

  get isReceiving(): boolean {
    return this.#feed !== undefined && !this.#isPaused;
  }

  get hasStopped(): boolean {
    return this.#stopped.signal.aborted;
  }

  /** Opens the feed, unless it is open or the consumer has stopped. Deliveries use up only the credit for messages, not for bytes. */
  start(credit: Credit): Checked<null> {
    if (this.#feed !== undefined || this.hasStopped) return done(null);
    const feed = this.#registration.subscription.feed(
      { leaseMs: 0, ...this.#registration.feed },
      {
        isFull: () => this.#isPaused || this.#host.isFull(),
        deliver: ({ deliveries }) => {
          this.#host.deliver(deliveries);
          return 0;
        },
        failed: (failure) => {
          if (this.#isPaused) return;
          this.#isPaused = true;
          this.#host.onPaused(failure);
        },
        threw: (error) => {
          this.#closeFeed();
          this.#host.onInternalError(error);
        },
      },
    );
    if (feed.kind === 'refused') return feed;
    this.#feed = feed.value;
    this.#feed.grant(credit);
    return done(null);
  }

  resume(): void {
    this.#feed?.pump();
  }

  /** Renews the leases. Concurrent calls share one request. */
  keepAlive(): Promise<Outcome<null>> {
    this.#held.tick(this.#registration.subscription.clock.monotonicMs()).catch(this.#host.onInternalError);
    return (this.#keepingAlive ??= this.#registration.keepAlive(this.#stopped.signal).then((outcome) => {
      this.#keepingAlive = undefined;
      if (outcome.kind === 'done' && this.#isPaused) {
        this.#isPaused = false;
        this.resume();
      }
      return outcome;
    }));
  }

  /** Stops leasing messages, and resolves once no receive call is in flight. */
  stop(): Promise<void> {
    this.#stopped.abort();
    this.#closeFeed();
    return this.#feedClosed;
  }

  /** Ends the remaining leases. If the request fails, they end because the keepalives have stopped. */
  async leave(): Promise<void> {
    // A keepalive that arrived after the leave would register the consumer again.
    await this.#keepingAlive;
    await this.#registration.leave();
  }

  #closeFeed(): void {
    const feed = this.#feed;
    this.#feed = undefined;
    if (feed !== undefined) this.#feedClosed = new Promise((resolve) => feed.close(resolve));
  }
}
