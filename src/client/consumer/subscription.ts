import type { ConsumeOpen } from '../../proto/consume/requests.ts';
import type { Session } from '../wire/session.ts';
import { decoderOf, nameOf, type Of } from '../messages/topic.ts';
import { Introduction } from '../wire/introduction.ts';
import type { ClusterConnection } from '../wire/cluster-connection.ts';
import type { ConsumerOptions } from './consumer.ts';
import { leaseTerms } from './prefetch/leases.ts';
import { Prefetcher, type PrefetcherOptions, type PrefetcherListener } from './prefetch/prefetcher.ts';

/**
 * A consumer's subscription to one topic. Each subscription chooses its own server, so that it can connect directly to the
 * topic's leader.
 */
export class TopicSubscription<Out> implements Disposable {
  readonly cluster: ClusterConnection;
  /** The consumer group, topic, filter and lease duration that `receive` sends in its requests. */
  readonly open: ConsumeOpen;
  readonly introduction: Introduction;
  readonly #session: Session;
  readonly #topic: Of<Out>;
  readonly #options: ConsumerOptions;

  constructor(
    session: Session,
    cluster: ClusterConnection,
    { topic, options }: { readonly topic: Of<Out>; readonly options: ConsumerOptions },
  ) {
    const { group, filter = '' } = options;
    const [tags, sql] = typeof filter === 'string' ? [filter, ''] : ['', filter.sql];
    this.#session = session;
    this.#topic = topic;
    this.#options = options;
    this.cluster = cluster;
    this.open = {
      group,
      topic: nameOf(topic),
      tags,
      sql,
      leaseMs: leaseTerms(options.leaseMs, false).leaseMs,
    };
    this.introduction = new Introduction(cluster, this.open);
  }

  /**
   * Creates a prefetcher for this subscription.
   * @param window the prefetch settings; undefined for `receive`, which fetches messages itself
   */
  prefetcher(window: PrefetcherOptions<Out>['window'], listener: PrefetcherListener): Prefetcher<Out> {
    const { hooks, identity } = this.#session;
    const terms = leaseTerms(this.#options.leaseMs, window !== undefined);
    const open = { ...this.open, leaseMs: terms.leaseMs };
    const connection = { cluster: this.cluster, open, hooks, identity };
    return new Prefetcher(
      { ...connection, session: this.#session, terms, window, decode: decoderOf(this.#topic) },
      listener,
    );
  }

  [Symbol.dispose](): void {
    this.introduction[Symbol.dispose]();
    this.cluster[Symbol.dispose]();
  }
}
