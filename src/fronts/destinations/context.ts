import type { Outcome } from '../../errors/outcome.ts';
import type {
  Caller,
  CallLimits,
  DestinationStore,
  GatewayLogger,
  TrackedClient,
} from '../../gateway/api.ts';
import type { DiscardSink } from '../../model/discards.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Dropped } from './contracts.ts';
import type { FilterScheduler } from '../../model/filter/filter-scheduler.ts';

/** What all connections of a broker share. */
export interface BrokerContext {
  readonly clock: Clock;
  readonly store: DestinationStore;
  /** Lets a user send to temporary destinations, whose messages are stored in the front's own topic. */
  readonly allowSends: (caller: Caller) => Caller;
  readonly createTopicsOnUse: boolean | undefined;
  readonly separateQueuesAndTopics: boolean;
  /** How long a client may hold its oldest message, or keep a transaction open. */
  readonly ackTimeoutMs: number;
  readonly immediateRedeliveries: number;
  readonly maxLeasesPerQueue: number;
  /** The local queues that are at their limit while a consumer has credit. */
  readonly paused: Set<object>;
  readonly logger: GatewayLogger;
  readonly dropped: Dropped;
  readonly discards: DiscardSink | undefined;
  /** Runs the selectors that the front evaluates itself. */
  readonly filterScheduler: FilterScheduler;
  readonly wallMs: () => number;
  /** The objects whose `tick` is called once a second. */
  readonly tickers: Set<{ tick(): void }>;
  /** Aborted when the front has stopped. */
  readonly signal: AbortSignal;
  /** Retries an idempotent request through an election. `bytes` is the size of its messages. */
  readonly retry: <T>(
    call: (limits: CallLimits) => Promise<Outcome<T>>,
    bytes?: number,
  ) => Promise<Outcome<T>>;
  /** Reports an unexpected error. In a connection's context, it also closes the connection. */
  readonly onInternalError: (error: unknown) => void;
}

export interface ClientContext extends BrokerContext {
  readonly caller: Caller;
  readonly clientId: string;
  /** A hash of the user and the client id. */
  readonly clientHash: string;
  /** Marks the connection's messages to topics, for `noLocal`. It is `clientHash` followed by a random id. */
  readonly connectionId: string;
  readonly tracked: TrackedClient;
}
