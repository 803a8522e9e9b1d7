import type { GroupFilters } from '../codecs/group-filters.ts';
import type { QueueRef } from '../commands/leases.ts';
import type { DeferredRanges } from './deferred-ranges.ts';
import type { FinishedRanges } from './finished-ranges.ts';
import type { GroupOwners } from './group-owners.ts';

export const modes = ['leases', 'offsets', 'fenced', 'restored'] as const;
type Mode = (typeof modes)[number];

interface RareFields {
  readonly mode: Mode;
  readonly recentlyRedelivered: number;
  readonly owners: GroupOwners | undefined;
  readonly finishedAhead: FinishedRanges | undefined;
  readonly deferred: DeferredRanges | undefined;
  readonly filters: GroupFilters | undefined;
}

const initial: RareFields = {
  mode: 'leases',
  recentlyRedelivered: 0,
  owners: undefined,
  finishedAhead: undefined,
  deferred: undefined,
  filters: undefined,
};
const plainByMode = new Map(modes.map((mode) => [mode, { ...initial, mode }]));

/** Returns one shared object for all fields that have nothing but a mode. */
function shared(fields: RareFields): RareFields {
  const { mode, recentlyRedelivered, owners, finishedAhead, deferred, filters } = fields;
  const isPlain = recentlyRedelivered === 0 && (owners ?? finishedAhead ?? deferred ?? filters) === undefined;
  return isPlain ? (plainByMode.get(mode) ?? fields) : fields;
}

/** Stores the name and the rarely changed fields of a `QueueProgress` compactly, because a broker may hold 800,000 of them. */
export class ProgressFields {
  readonly #group: string;
  readonly #topic: string;
  readonly #queueId: number;
  #rare = initial;

  constructor({ group, topic, queueId }: QueueRef) {
    this.#group = group;
    this.#topic = topic;
    this.#queueId = queueId;
  }

  /** Each access returns a new object. */
  get ref(): QueueRef {
    return { group: this.#group, topic: this.#topic, queueId: this.#queueId };
  }

  /**
   * How the consumer group consumes the queue. gRPC consumers hold `leases`, and classic consumers commit `offsets`. `fenced` is
   * like `offsets`, but commits are ignored until a consumer continues from the offset of a reset. `restored` is the fence
   * of a new history, which does not lapse while the consumers are away.
   */
  get mode(): Mode {
    return this.#rare.mode;
  }
  set mode(mode: Mode) {
    if (mode !== this.mode) this.#rare = shared({ ...this.#rare, mode });
  }

  /** The number of messages redelivered since the last history sample, which resets it. It is not stored. */
  get recentlyRedelivered(): number {
    return this.#rare.recentlyRedelivered;
  }
  set recentlyRedelivered(recentlyRedelivered: number) {
    if (recentlyRedelivered !== this.recentlyRedelivered)
      this.#rare = shared({ ...this.#rare, recentlyRedelivered });
  }

  /** The owners of JMS message groups. It is undefined unless a sticky consumer has reached a grouped message. */
  get owners(): GroupOwners | undefined {
    return this.#rare.owners;
  }
  set owners(owners: GroupOwners | undefined) {
    if (owners !== this.owners) this.#rare = shared({ ...this.#rare, owners });
  }

  /** The finished offsets above `next`, if any. Deliveries stop before them, and `next` skips them. */
  get finishedAhead(): FinishedRanges | undefined {
    return this.#rare.finishedAhead;
  }
  set finishedAhead(finishedAhead: FinishedRanges | undefined) {
    if (finishedAhead !== this.finishedAhead) this.#rare = shared({ ...this.#rare, finishedAhead });
  }

  /** The unfinished offsets below `next` that have no lease, if any. */
  get deferred(): DeferredRanges | undefined {
    return this.#rare.deferred;
  }
  set deferred(deferred: DeferredRanges | undefined) {
    if (deferred !== this.deferred) this.#rare = shared({ ...this.#rare, deferred });
  }

  /** The consumer group's filters on the whole topic. Only the progress of the topic's first queue has them. */
  get filters(): GroupFilters | undefined {
    return this.#rare.filters;
  }
  set filters(filters: GroupFilters | undefined) {
    if (filters !== this.filters) this.#rare = shared({ ...this.#rare, filters });
  }
}
