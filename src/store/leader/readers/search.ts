import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import type { DelayedListing, DelayedRecords } from '../../../model/delayed-messages.ts';
import {
  logStart,
  searchLimits,
  type FoundRecords,
  type LogPlace,
  type MessageScan,
  type MessageSearch,
  type ScannedRecords,
  type ScanStart,
} from '../../../model/message/message-search.ts';
import type { MessageTrace } from '../../../model/message/message-trace.ts';
import type { Reply } from '../../api.ts';
import { listDelayed } from '../../search/delayed-listing.ts';
import { LogFinder, type RecordIndex } from '../../search/log-finder.ts';
import { LogHistory } from '../../search/log-history.ts';
import { Search, type SearchedStore } from '../../search/search.ts';
import { Trace } from '../../search/trace.ts';
import type { LeaderContext } from '../context.ts';
import { Counts, type Quota } from '../../quota.ts';
import { nextTurn } from '../../../runtime/clock.ts';

const resigned = new FlotillaError('NOT_LEADER', 'this broker no longer leads its group');

/** Serves operators' message searches, traces and listings of delayed messages from the log. */
export class SearchProcessor {
  readonly store: SearchedStore;
  readonly #context: LeaderContext;
  readonly #inFlight = new Set<AbortController>();
  readonly #counts = new Counts();
  readonly #quota: Quota;

  constructor(context: LeaderContext, index: RecordIndex) {
    const { groupName, state, log, queues, filterScheduler, clock: nowMs } = context;
    this.#context = context;
    this.#quota = context.quotas.track('searches', this.#counts);
    const history = new LogHistory(log, () => state.appliedIndex);
    const pause = (): Promise<void> => nextTurn(context.slicing);
    const finder = new LogFinder({ history, index, pause });
    this.store = { groupName, state, log, queues, history, finder, filterScheduler, pause, nowMs };
  }

  /**
   * Starts a message search, and returns a function that cancels it.
   * @param from the place in the log at which to start, such as the place at which the previous page of results ended
   */
  search(wanted: MessageSearch, from: LogPlace, reply: Reply<FoundRecords>): () => void {
    return this.scan({ ...wanted, order: 'oldest', sql: '', text: '' }, { from, since: logStart }, reply);
  }

  /** Starts a search in either order and with content filters, and returns a function that cancels it. */
  scan(wanted: MessageScan, start: ScanStart, reply: Reply<ScannedRecords>): () => void {
    const { topic, messageId, max } = wanted;
    if (topic === '' && messageId === '')
      return this.#refuse(reply, 'a search must specify a topic or a message id');
    if (!isPageSize(max)) return this.#refusePageSize(reply, max);
    return this.#run(topic, reply, async (signal) => new Search(this.store, wanted, signal).run(start));
  }

  /** Starts to list a topic's pending delayed messages, and returns a function that cancels the listing. */
  listDelayed(listing: DelayedListing, reply: Reply<DelayedRecords>): () => void {
    if (!isPageSize(listing.max)) return this.#refusePageSize(reply, listing.max);
    return this.#run(listing.topic, reply, (signal) => listDelayed(this.store, listing, signal));
  }

  /**
   * Starts to trace a message's history, and returns a function that cancels the trace.
   * @param topic the topic to search, or '' for all topics
   */
  trace(messageId: string, topic: string, reply: Reply<MessageTrace>): () => void {
    if (messageId === '') return this.#refuse(reply, 'the request must specify a message id');
    return this.#run(topic, reply, (signal) => new Trace(this.store, signal).run(messageId, topic));
  }

  resign(): void {
    for (const search of this.#inFlight) search.abort(resigned);
  }

  #refuse(reply: Reply<never>, message: string): () => void {
    reply(refused('INVALID_ARGUMENT', message));
    return () => undefined;
  }

  #refusePageSize(reply: Reply<never>, max: number): () => void {
    return this.#refuse(
      reply,
      `a search must request 1 to ${searchLimits.messages} messages at a time, not ${max}`,
    );
  }

  /** Runs `work` on the applied state once leadership is confirmed. Returns a function that cancels the search. */
  #run<T>(topic: string, reply: Reply<T>, work: (signal: AbortSignal) => Promise<T>): () => void {
    // The searches of all topics have one share together.
    const holder = topic || '*';
    const busy = this.#quota.refusal(holder);
    if (busy !== undefined) {
      reply(busy);
      return () => undefined;
    }
    const abort = new AbortController();
    this.#inFlight.add(abort);
    this.#counts.add(holder, 1);
    const end = (outcome: Outcome<T>): void => {
      this.#inFlight.delete(abort);
      this.#counts.add(holder, -1);
      reply(outcome);
    };
    const begin = (confirmed: Outcome<null>): void => {
      if (confirmed.kind === 'done') void outcomeOf(work(abort.signal)).then(end);
      else end(confirmed);
    };
    this.#context.reads.read(begin, () => done(null));
    return () => abort.abort(new FlotillaError('CLOSED', 'the search was cancelled'));
  }
}

function isPageSize(max: number): boolean {
  return max >= 1 && max <= searchLimits.messages;
}

async function outcomeOf<T>(work: Promise<T>): Promise<Outcome<T>> {
  try {
    return done(await work);
  } catch (error) {
    return refused(FlotillaError.is(error) ? error.code : 'INTERNAL', toError(error).message);
  }
}
