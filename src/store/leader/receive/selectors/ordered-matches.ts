import type { ReceiveRequest } from '../../../api.ts';
import type { Search, SelectorIndex } from './selector-index.ts';
import type { SelectorWindow } from './selector-window.ts';
import { isHeld } from '../../../consumers/lease.ts';

/** How long a search that found nothing is not repeated while the leases stay unchanged. They can still expire. */
const recheckMs = 200;

/** Keeps the order of a FIFO queue's message groups among consumers with different filters. */
export class OrderedMatches {
  readonly #window: SelectorWindow;
  readonly #index: SelectorIndex;
  readonly #fruitless = new WeakMap<Search, { readonly state: string; readonly untilMs: number }>();

  constructor(window: SelectorWindow, index: SelectorIndex) {
    this.#window = window;
    this.#index = index;
  }

  /** Returns the available matches that overtake no message of their group, provided that the caller takes a prefix of them. */
  of(
    search: Search,
    { isOnePerGroup = false }: ReceiveRequest,
    nowMs: number,
    isAvailable: (offset: number) => boolean,
  ): number[] {
    const { progress, end } = this.#window;
    const state = `${progress?.leases.changes} ${search.next} ${end}`;
    const last = this.#fruitless.get(search);
    if (last?.state === state && nowMs < last.untilMs) {
      this.#window.waiter.wakeAt(last.untilMs);
      return [];
    }
    const found = this.#find(search, isOnePerGroup, nowMs, isAvailable);
    if (found.length === 0) this.#fruitless.set(search, { state, untilMs: nowMs + recheckMs });
    return found;
  }

  /**
   * Whether a new message of the window follows a retry of its group or is held back, so that the leader can park it once it is skipped.
   * @param isStalled whether the messages behind held ones count too
   */
  hasParkable(nowMs: number, isStalled: boolean): boolean {
    const { progress, firstNew, end } = this.#window;
    if (this.#hasHeldBack()) return true;
    if (progress === undefined) return false;
    const { active, parked } = progress.leases;
    const delayed = new Set<number>();
    active.each((_offset, lease) => {
      if (isHeld(lease) ? isStalled : lease.deadlineMs > nowMs) delayed.add(lease.messageGroup);
    });
    if (delayed.size + parked.size === 0) return false;
    for (let offset = firstNew; offset < end; offset++) {
      const messageGroup = this.#index.groupOf(offset);
      if (delayed.has(messageGroup) || parked.firstOf(messageGroup) < offset) return true;
    }
    return false;
  }

  #hasHeldBack(): boolean {
    const { firstNew, end, holdback } = this.#window;
    if (holdback === undefined) return false;
    for (let offset = firstNew; offset < end; offset++)
      if (holdback.covers(this.#index.groupOf(offset), offset)) return true;
    return false;
  }

  #find(
    search: Search,
    isOnePerGroup: boolean,
    nowMs: number,
    isAvailable: (offset: number) => boolean,
  ): number[] {
    const { progress, end, holdback } = this.#window;
    const isFree = (offset: number, messageGroup: number): boolean =>
      holdback?.covers(messageGroup, offset) !== true && isAvailable(offset);
    const blocked = new Set<number>();
    progress?.leases.active.each((offset, { messageGroup, clientId }) => {
      if (clientId !== '' && this.#window.isLeased(offset, nowMs)) blocked.add(messageGroup);
    });
    const matches = new Set(search.matches);
    const found: number[] = [];
    for (const offset of this.#window.unfinishedFrom(0, Math.min(end, search.next))) {
      const messageGroup = progress?.leases.get(offset)?.messageGroup ?? this.#index.groupOf(offset);
      if (blocked.has(messageGroup) || this.#index.unwanted.has(offset)) continue;
      const isFound = matches.has(offset) && isFree(offset, messageGroup);
      if (isFound) found.push(offset);
      if (!isFound || isOnePerGroup) blocked.add(messageGroup);
    }
    return found;
  }
}
