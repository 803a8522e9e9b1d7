import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import type { ReadRetainedRequest } from '../../../model/sessions/requests.ts';
import { deliveryLimits } from './limits.ts';
import { messagesOf, type DeliverySource } from './source.ts';

type Queries = ReadRetainedRequest['queries'];

export interface RetainedMessages {
  readonly messages: readonly StoredMqttMessage[];
  /** Where the next page starts, or undefined after the last page. */
  readonly next: string | undefined;
}

export interface RetainedRead {
  /** The offset that the topic's next message will get. */
  readonly end: number;
  readonly pages: readonly RetainedMessages[];
}

export interface FirstPages extends Pick<RetainedRead, 'end'> {
  /** By topic filter. */
  readonly pages: ReadonlyMap<string, RetainedMessages>;
}

interface Request {
  readonly queries: Queries;
  readonly resolve: (read: RetainedRead | undefined) => void;
}

/**
 * Combines the reads of all connections into one request at a time, in which equal queries share a page. A read never joins a
 * request that has already been sent, so it sees everything that was acknowledged before it began.
 */
export class RetainedReads {
  readonly #source: DeliverySource;
  readonly #signal: AbortSignal;
  readonly #waiting = new Set<Request>();
  #isRunning = false;

  constructor(source: DeliverySource, signal: AbortSignal) {
    this.#source = source;
    this.#signal = signal;
  }

  /** Resolves with undefined if the leader cannot be read. */
  read(queries: Queries): Promise<RetainedRead | undefined> {
    if (!this.#isRunning) setImmediate(() => void this.#run());
    this.#isRunning = true;
    return new Promise((resolve) => this.#waiting.add({ queries, resolve }));
  }

  /**
   * Reads the first page of each filter. The result omits the filters that match no retained message, so that their subscriptions
   * owe nothing, which spares the session a second save.
   */
  async firstPages(filters: readonly string[]): Promise<FirstPages | undefined> {
    const distinct = [...new Set(filters)];
    const read = await this.read(distinct.map((filter) => ({ filter, after: '' })));
    if (read === undefined) return undefined;
    const pages = new Map<string, RetainedMessages>();
    for (const [index, filter] of distinct.entries()) {
      const page = read.pages[index];
      if (page !== undefined && (page.messages.length > 0 || page.next !== undefined))
        pages.set(filter, page);
    }
    return { end: read.end, pages };
  }

  async #run(): Promise<void> {
    while (this.#waiting.size > 0) await this.#readBatch();
    this.#isRunning = false;
  }

  async #readBatch(): Promise<void> {
    const queries: Queries[number][] = [];
    const indexes = new Map<string, number>();
    const indexOf = (query: Queries[number]): number => {
      const key = `${query.filter}\0${query.after}`;
      const index = indexes.get(key) ?? queries.push(query) - 1;
      indexes.set(key, index);
      return index;
    };
    const batch = new Map<Request, number[]>();
    for (const request of this.#waiting) {
      if (batch.size > 0 && queries.length + request.queries.length > deliveryLimits.retainedQueries) break;
      batch.set(request, request.queries.map(indexOf));
      this.#waiting.delete(request);
    }
    const result = await this.#source.retained(queries, this.#signal);
    const pages = result?.pages.map(({ records, next }) => ({ messages: messagesOf(records), next })) ?? [];
    for (const [{ resolve }, own] of batch)
      resolve(result && { end: result.end, pages: own.flatMap((index) => pages[index] ?? []) });
  }
}
