import { FilterTrie } from '../../../model/mqtt/filter-trie.ts';
import { readMqttMessages } from '../../../model/mqtt/records.ts';
import { sessionLimits } from '../../../model/sessions/session.ts';
import { MatchList, type Interest } from './match-list.ts';

/**
 * The match lists of one topic's lagging sessions. They last from one sweep to the next, so that the leader scans each message
 * once. They are not replicated, and a new leader rebuilds them from the saved messages and the queue.
 */
export class MatchIndex {
  readonly #lists = new Map<string, MatchList>();
  readonly #trie = new FilterTrie<MatchList>();
  #matches = 0;

  get lists(): Iterable<MatchList> {
    return this.#lists.values();
  }

  /** A full index scans no further, so the sessions hold the rest of the queue. */
  get isFull(): boolean {
    return this.#matches >= sessionLimits.trackedMatches;
  }

  /** Starts a sweep, which must call `need` for every subscription and then `rebase`. */
  reset(): void {
    for (const list of this.lists) list.neededFrom = Infinity;
  }

  need(interest: Interest, from: number, session: string): MatchList {
    const key = `${Number(interest.includesQos0)}${Number(interest.noLocal)}${interest.filter}`;
    let list = this.#lists.get(key);
    if (list === undefined) {
      list = new MatchList(interest);
      this.#lists.set(key, list);
      this.#trie.add(list);
    }
    if (from < list.neededFrom) [list.neededFrom, list.neededBy] = [from, session];
    return list;
  }

  /** Forgets what no session needs any more. Returns the offset at which the scan must continue, or Infinity. */
  rebase(): number {
    let next = Infinity;
    this.#matches = 0;
    for (const [key, list] of this.#lists) {
      list.rebase();
      this.#matches += list.offsets.length;
      next = Math.min(next, list.next);
      if (list.neededFrom < Infinity) continue;
      this.#lists.delete(key);
      this.#trie.delete(list);
    }
    return next;
  }

  /** Adds the messages of a record or pack. Records must be added in offset order. Returns a measure of the work done. */
  add(record: Buffer): number {
    let work = 0;
    const matched: MatchList[] = [];
    for (const message of readMqttMessages(record)) {
      work += this.#trie.match(message.name, matched) + matched.length;
      for (const list of matched) if (list.offer(message)) this.#matches += 1;
      matched.length = 0;
    }
    return work;
  }

  scannedTo(offset: number): void {
    for (const list of this.lists) list.next = Math.max(list.next, offset);
  }
}
