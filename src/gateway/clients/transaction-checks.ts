import { accepts } from '../../model/topics.ts';
import { delay } from '../../runtime/clock.ts';
import type { CheckedEntry, TransactionCheck } from '../../store/api.ts';
import type { ClusterBackend } from '../backend.ts';
import { noteChecks, pollChecks } from '../operations/transactions.ts';
import { messageHandles } from '../../model/message/message-handle.ts';
import type { Publishers } from './publishers.ts';
import { storeHostOf } from '../view/topics.ts';
import { messageRecord, messageView } from '../../model/message/message-record.ts';

/** How often the dispatcher updates its long polls to reflect added or removed producers and topics. */
const checkIntervalMs = 1000;
const pollMs = 20_000;
/** How long the dispatcher waits for a leader's response, in addition to the duration of the long poll. */
const responseMs = 5000;
/** The maximum number of topics in one long poll for transaction checks. */
const topicsMax = 10_000;
/**
 * The pause before the next long poll if the previous poll failed, or if no producer accepted the transaction checks that it
 * returned.
 */
const pauseMs = 1000;

interface DispatcherDeps {
  readonly backend: ClusterBackend;
  readonly publishers: Publishers;
  onFailed(error: unknown): void;
}

/** A loop that long-polls one broker group's leader for the transaction checks of a fixed list of topics. */
interface Round {
  /** The polled topics, sorted by name. */
  readonly topics: readonly string[];
  readonly controller: AbortController;
}

/**
 * Relays transaction checks from the leaders to the producers connected to this process. A check asks a producer whether to
 * commit or roll back an open transaction. The dispatcher long-polls each broker group that hosts a TRANSACTION topic of these
 * producers. A leader increments a transaction's check count only after the dispatcher reports that a producer accepted the
 * check.
 */
export class TransactionCheckDispatcher implements Disposable {
  readonly #deps: DispatcherDeps;
  readonly #rounds = new Map<string, Round>();
  #timer: Disposable | undefined;
  readonly #closed = new AbortController();

  constructor(deps: DispatcherDeps) {
    this.#deps = deps;
  }

  /** Starts polling the leaders for transaction checks. Later calls have no effect. */
  start(): void {
    if (this.#closed.signal.aborted) return;
    this.#timer ??= this.#deps.backend.clock.every(checkIntervalMs, () => this.#reconcile());
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
    this.#closed.abort();
    for (const { controller } of this.#rounds.values()) controller.abort();
    this.#rounds.clear();
  }

  #reconcile(): void {
    const wanted = this.#wanted();
    for (const [group, { topics, controller }] of this.#rounds) {
      if (wanted.get(group)?.join() === topics.join()) continue;
      controller.abort();
      this.#rounds.delete(group);
    }
    for (const [group, topics] of wanted) {
      if (this.#rounds.has(group)) continue;
      const round = { topics, controller: new AbortController() };
      this.#rounds.set(group, round);
      this.#run(group, round).catch((error: unknown) => {
        this.#deps.onFailed(error);
        if (this.#rounds.get(group) === round) this.#rounds.delete(group);
      });
    }
  }

  /**
   * Returns the topics to poll at each broker group: the broker group's TRANSACTION topics that have a producer connected to this
   * process.
   */
  #wanted(): ReadonlyMap<string, readonly string[]> {
    const { backend, publishers } = this.#deps;
    const published = publishers.topics;
    const wanted = new Map<string, readonly string[]>();
    if (published.length === 0) return wanted;
    for (const { name, topics } of backend.view.groups) {
      const own = published.filter((topic) => accepts(topics.get(topic)?.type ?? 'NORMAL', 'TRANSACTION'));
      if (own.length > 0) wanted.set(name, own.toSorted().slice(0, topicsMax));
    }
    return wanted;
  }

  async #run(brokerGroup: string, { topics, controller: { signal } }: Round): Promise<void> {
    const { backend } = this.#deps;
    while (!signal.aborted) {
      const limits = { deadlineMs: this.#deps.backend.clock.monotonicMs() + pollMs + responseMs, signal };
      const outcome = await backend.call(pollChecks, { brokerGroup, topics, pollMs }, limits);
      const checks = outcome.kind === 'done' ? outcome.value : [];
      const dispatched = checks.filter((check) => this.#dispatch(check)).map(entryOf);
      if (dispatched.length > 0) {
        // Report the delivered checks even if this long poll has been canceled in the meantime.
        const noteLimits = {
          deadlineMs: this.#deps.backend.clock.monotonicMs() + responseMs,
          signal: this.#closed.signal,
        };
        await backend.call(noteChecks, { brokerGroup, entries: dispatched }, noteLimits);
      } else if (checks.length > 0 || outcome.kind !== 'done')
        await delay(this.#deps.backend.clock, pauseMs, signal);
    }
  }

  #dispatch({ record }: TransactionCheck): boolean {
    const { backend, publishers } = this.#deps;
    const topic = messageView.topic(record, 0);
    const [transactionId = ''] = messageHandles(record);
    return publishers.check(topic, { record, transactionId, storeHost: storeHostOf(backend.view, topic) });
  }
}

function entryOf({ record, checks }: TransactionCheck): CheckedEntry {
  const { idHash } = messageRecord;
  return { idHash: record.subarray(idHash, idHash + 16), checks };
}
