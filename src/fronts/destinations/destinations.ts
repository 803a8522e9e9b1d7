import { setMaxListeners } from 'node:events';
import { defaultAckTimeoutMs, defaultLeasesPerQueue } from '../../config/consumer-group-keys.ts';
import { refused, type Failure, type Outcome } from '../../errors/outcome.ts';
import { isOverQuota, isTransient } from '../../errors/retry-policy.ts';
import { detachedLimits, type Gateway, type GatewayLogger } from '../../gateway/api.ts';
import { defaultImmediateRedeliveries } from '../../model/jms.ts';
import { sessionTimes } from '../../model/sessions/session.ts';
import { delay } from '../../runtime/clock.ts';
import { tickEach } from '../../runtime/tick-each.ts';
import { watchDrain } from '../drain.ts';
import { retry } from '../retry.ts';
import { Claims, cleanUpMs } from './claims.ts';
import { ConnectedClient } from './client.ts';
import type { BrokerContext } from './context.ts';
import type { Client, ClientListener, ClientOptions, Destinations } from './contracts.ts';
import { destinationLimits } from './limits.ts';
import { SharedReads } from './receive/shared-reads.ts';
import { claimsTopic } from '../../model/sessions/claims.ts';
import { SubscriberReports } from './receive/subscriber-reports.ts';
import type { DiscardSink } from '../../model/discards.ts';
import { TagReads } from './receive/tag-reads.ts';
import type { FilterLoad } from '../../model/filter/filter-load.ts';
import { FilterScheduler } from '../../model/filter/filter-scheduler.ts';

export interface DestinationsOptions {
  readonly brokerName: string;
  /** Whether a missing topic is created on first use. Undefined means true for the users with the right `admin` on it. */
  readonly createTopicsOnUse: boolean | undefined;
  /** Whether a queue and a topic with the same name have separate messages. @default true */
  readonly separateQueuesAndTopics?: boolean | undefined;
  /** How long a client may hold its oldest message, or keep a transaction open. @default 24 h */
  readonly ackTimeoutMs?: number | undefined;
  /** How often a message that an AMQP or STOMP consumer fails is redelivered before the default retry delays start. @default 3 */
  readonly immediateRedeliveries?: number | undefined;
  /** How many unacknowledged messages pause a topic subscriber or temporary queue. @default 20,000 */
  readonly maxLeasesPerQueue?: number | undefined;
  /** @default discards appear only in `dropped` */
  readonly discards?: DiscardSink;
  /** @default the cost of selectors is not reported */
  readonly filterLoad?: FilterLoad;
  readonly logger: GatewayLogger;
}

const tickMs = 1000;
const sweepMs = 5000;
/** How long a stopping broker waits for its clients to close. After that, they are treated as if the broker had died. */
const stopMs = 3000;
const stopping = refused('CLOSED', 'the broker is stopping; connect to another broker');
const longClientId = refused(
  'INVALID_ARGUMENT',
  `a client id has at most ${destinationLimits.nameChars} characters`,
);
const retriesOn = (failure: Failure): boolean => isTransient(failure) || isOverQuota(failure);

/** Creates the queues, topics and transactions that a broker's AMQP and STOMP fronts share. */
export function createDestinations(gateway: Gateway, options: DestinationsOptions): Destinations {
  const stopped = new AbortController();
  setMaxListeners(0, stopped.signal);
  const context = createContext(gateway, options, stopped.signal);
  const reads = new SharedReads(context);
  const tagReads = new TagReads(context, reads);
  const subscribers = new SubscriberReports();
  context.tickers.add(subscribers);
  const clients = new Set<ConnectedClient>();
  const timers = [watchDrain(gateway.clock, () => clients), tickEach(gateway.clock, tickMs, context.tickers)];
  let current: Claims | undefined;
  let isStopping = false;
  sweep(context).catch(gateway.onInternalError);

  function onHolderFailed({ message }: Failure): void {
    const fields = { topic: claimsTopic, connections: clients.size, reason: message };
    options.logger.warn(
      fields,
      'cannot serve AMQP and STOMP connections, because their state cannot be stored',
    );
    const failure = refused(
      'NO_LEADER',
      `the broker cannot store the connection's state (${message}); reconnect`,
    );
    for (const client of clients) client.fail(failure);
  }

  async function connect(client: ClientOptions, listener: ClientListener): Promise<Outcome<Client>> {
    const refusal = isStopping
      ? stopping
      : (client.caller.clients.retiredRefusal() ?? client.caller.clients.closedRefusal());
    if (refusal !== undefined) return refusal;
    if (client.clientId.length > destinationLimits.nameChars) return longClientId;
    if (current === undefined || current.holder.hasEnded)
      current = new Claims(context, options.brokerName, onHolderFailed);
    const claims = current;
    const ready = await claims.holder.ready;
    if (ready.kind !== 'done') return ready;
    if (isStopping || claims.holder.hasEnded) return stopping;
    return new ConnectedClient({ context, claims, reads, tagReads, subscribers, clients }, client).start(
      client.isExclusive,
      listener,
    );
  }

  return {
    dropped: context.dropped,
    countPaused: () => context.paused.size,
    connect,
    async [Symbol.asyncDispose]() {
      isStopping = true;
      for (const client of clients) client.fail(stopping);
      const closed = Promise.allSettled([...clients].map((client) => client.close('failed')));
      await Promise.race([closed, delay(gateway.clock, stopMs, stopped.signal)]);
      for (const timer of timers) timer[Symbol.dispose]();
      current?.holder.end();
      stopped.abort();
    },
  };
}

function createContext(
  gateway: Gateway,
  {
    createTopicsOnUse,
    separateQueuesAndTopics = true,
    ackTimeoutMs = defaultAckTimeoutMs,
    immediateRedeliveries = defaultImmediateRedeliveries,
    maxLeasesPerQueue = defaultLeasesPerQueue,
    discards,
    filterLoad,
    logger,
  }: DestinationsOptions,
  signal: AbortSignal,
): BrokerContext {
  const trusted = gateway.trusted(claimsTopic);
  return {
    store: trusted.destinations,
    allowSends: (caller) => trusted.allowSends(caller),
    createTopicsOnUse,
    separateQueuesAndTopics,
    ackTimeoutMs,
    immediateRedeliveries,
    maxLeasesPerQueue,
    paused: new Set(),
    logger,
    dropped: { expired: 0, undeliverable: 0 },
    discards,
    filterScheduler: new FilterScheduler(gateway.clock, filterLoad),
    tickers: new Set(),
    clock: gateway.clock,
    wallMs: gateway.wallMs,
    signal,
    retry: (call, bytes = 0) =>
      retry(gateway.clock, call, { timeoutMs: sessionTimes.isolationMs, signal, bytes, retriesOn }),
    onInternalError: gateway.onInternalError,
  };
}

/** Deletes the consumer groups that dead brokers have left behind, because they would hold back retention forever. */
async function sweep({ clock, store, signal }: BrokerContext): Promise<void> {
  const limits = (): ReturnType<typeof detachedLimits> => ({ ...detachedLimits(clock, cleanUpMs), signal });
  while (!signal.aborted) {
    const ended = store.knownTopic(store.topic) === undefined ? undefined : await store.sweep(limits());
    if (ended?.kind === 'done') for (const group of ended.value) await store.deleteEnded(group, limits());
    await delay(clock, sweepMs, signal);
  }
}
