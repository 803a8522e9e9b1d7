import { FlotillaError } from '../../../../errors/flotilla-error.ts';
import { dataFormats } from '../../../../model/data-formats.ts';
import { groupFilterLimits } from '../../../../model/filter/group-filters.ts';
import { messageGroupHash } from '../../../../model/message/record-fields.ts';
import { isOrdered } from '../../../../model/topics.ts';
import type { Command } from '../../../commands/commands.ts';
import type { GroupFilters, Missed } from '../../../codecs/group-filters.ts';
import { isHeld } from '../../../consumers/lease.ts';
import { QueueProgress } from '../../../consumers/progress.ts';
import { QueueReader } from '../../../queues/queue-reader.ts';
import { minOffset } from '../../../sources.ts';
import type { TopicState } from '../../../topics/topics.ts';
import type { LeaderContext } from '../../context.ts';
import { memberWindowOf } from '../selectors/selector-window.ts';
import {
  firstMatchOf,
  fits,
  rowOf,
  without,
  type MemberFilter,
  type Members,
  type StoredFilters,
} from './members.ts';
import { isVisibleTo } from '../../../../model/message/recipient.ts';
import { nextTurn } from '../../../../runtime/clock.ts';
import { andThen, type FilterShare } from '../../../../model/filter/filter-scheduler.ts';

/** A scan yields to the event loop after this many messages. */
const turnMessages = 256;
/** The consumer group's receives wait during a scan, so these limits apply to the skipped messages of all queues together. */
const scanLimits = {
  toRecover: { messages: 1_000_000, bytes: 1024 * 1024 * 1024 },
  toReport: { messages: 20_000, bytes: 64 * 1024 * 1024 },
} as const;
/** The size of a change's log entry, and an upper bound for the share of one message. */
const entryBytesMax = 4 * 1024 * 1024;
const messageBytes = 16;
/** A broker applies an entry in one turn, so an expiry commits its work whenever it has finished this many messages. */
export const expiryStepMessages = 512;
/** How many offsets are looked up in the lease tables per turn. */
const turnLookups = 8192;

interface Hooks {
  readonly soon: (run: () => void) => void;
  /** Writes commands ahead of the change's last entry. Resolves to whether they were applied. */
  readonly commit: (commands: readonly Command[]) => Promise<boolean>;
}

/** Builds the log entry for one change of a consumer group's replicated filters. No receive may run until it is applied. */
export class FilterChange {
  readonly commands: Command[] = [];
  /** The messages that this change found to be skipped. */
  missed: Missed | undefined;
  /** The number of messages that this change discards. */
  discarded = 0;
  readonly #context: LeaderContext;
  readonly #topic: TopicState;
  readonly #group: string;
  readonly #queues: readonly QueueProgress[];
  readonly #hooks: Hooks;
  readonly #share: FilterShare;
  readonly #entryMessages: number;
  /** How many more messages the log entry may name. */
  #room: number;

  constructor(context: LeaderContext, topic: TopicState, group: string, hooks: Hooks) {
    this.#context = context;
    this.#topic = topic;
    this.#group = group;
    this.#queues = topic.queueIds.map(
      (queueId) =>
        topic.progress(group, queueId) ??
        new QueueProgress({ group, topic: topic.config.name, queueId }, topic.baseOffset(queueId)),
    );
    this.#hooks = hooks;
    this.#share = context.filterScheduler.share({ topic: topic.config.name, group });
    this.#entryMessages = Math.floor(
      Math.min(entryBytesMax, context.limits.maxEntryBytes / 2) / messageBytes,
    );
    this.#room = this.#entryMessages;
  }

  /** Adds the new filters or, if there are none, expires those without a consumer. */
  async build(stored: StoredFilters, members: Members): Promise<void> {
    await this.#renewBusy(stored.filters, members);
    const wanted = members.filters;
    const old = this.#topic.filtersOf(this.#group);
    const [added, departed] = [without(wanted, stored.filters), without(stored.filters, wanted)];
    if (old === undefined) {
      // A restored group has acknowledged messages ahead of its offsets, which would look like skipped ones.
      const isRestored = this.#queues.some(({ finishedAhead }) => finishedAhead !== undefined);
      const startupEndMs = isRestored ? 0 : this.#nowMs + groupFilterLimits.startupMs;
      this.#set(wanted, { from: [], startupEndMs, missed: undefined, expired: [] });
    } else if (added.length > 0) await this.#add(added, stored, old);
    else if (departed.length === 0) this.#set(wanted, old);
    else if (this.#context.format() >= dataFormats.expiredFilters) await this.#expire(departed, stored, old);
    else {
      const isComplete = await this.#drop(departed, wanted, { stored, old, isReported: true });
      // If the entry is full, the departed filters stay, so that another change continues the work.
      this.#set(isComplete ? wanted : stored.filters, afterExpiry(old));
    }
  }

  /** Removes expired filters, and skips the messages that wait for them. Returns false if the log has refused a step. */
  async remove(removed: readonly MemberFilter[], stored: StoredFilters): Promise<boolean> {
    const old = this.#topic.filtersOf(this.#group);
    if (old === undefined || removed.length === 0) return true;
    const kept = [...stored.filters, ...without(stored.expired, removed)];
    const isComplete = await this.#drop(removed, kept, { stored, old, isReported: false });
    this.#set(stored.filters, afterExpiry(old));
    if (isComplete) this.#forget(removed);
    return isComplete;
  }

  /** A filter that had expired has missed only the messages that its row counts as skipped. */
  async #add(added: readonly MemberFilter[], stored: StoredFilters, old: GroupFilters): Promise<void> {
    const known = [...stored.filters, ...stored.expired];
    const fresh = without(added, stored.expired);
    const revived = without(stored.expired, without(stored.expired, added));
    for (const filter of revived) {
      const { skipped } = rowOf(old, filter);
      if (skipped > 0) this.#miss('expired', filter, skipped);
    }
    if (fresh.length > 0 && known.every(({ matcher }) => matcher !== undefined))
      for (const progress of this.#queues)
        await this.#findSkipped(progress, old, { stored: known, added: fresh });
    this.#set([...stored.filters, ...revived, ...fresh], old);
  }

  /** Stores the departed filters as expired ones. At the limit, it removes the oldest of those first, in a change of its own. */
  async #expire(departed: readonly MemberFilter[], stored: StoredFilters, old: GroupFilters): Promise<void> {
    const kept = [...stored.expired];
    while (kept.length > 0 && !fits([...kept, ...departed])) kept.shift();
    const evicted = without(stored.expired, kept);
    if (evicted.length > 0) {
      this.#miss('expired', evicted[0], 0);
      await this.remove(evicted, stored);
      return;
    }
    const expired = departed.map((filter) => rowOf(undefined, filter));
    this.#set(without(stored.filters, departed), { ...afterExpiry(old), expired });
  }

  #forget(expired: readonly MemberFilter[]): void {
    const [group, topic] = [this.#group, this.#topic.config.name];
    for (const { source } of expired)
      this.commands.push({ kind: 'removeExpiredFilter', group, topic, source });
  }

  /** Skips the messages that match `dropped` but not `kept`. Returns whether it has reached all of them. */
  async #drop(
    dropped: readonly MemberFilter[],
    kept: readonly MemberFilter[],
    { stored, old, isReported }: { stored: StoredFilters; old: GroupFilters; isReported: boolean },
  ): Promise<boolean> {
    const commitStep = (): Promise<void> => this.#commitStep(stored.filters, afterExpiry(old));
    for (const progress of this.#queues)
      await this.#skipUnwanted(progress, kept, dropped, { commitStep, isReported });
    return this.#room > 0;
  }

  get #nowMs(): number {
    return Math.floor(this.#context.clock());
  }

  #set(
    filters: readonly MemberFilter[],
    { from, startupEndMs, missed, expired }: Omit<GroupFilters, 'filters'>,
  ): void {
    const value = {
      filters: filters.map(({ source }) => source),
      from,
      startupEndMs,
      missed: this.missed ?? missed,
      expired,
    };
    this.commands.push({ kind: 'setFilters', group: this.#group, topic: this.#topic.config.name, value });
  }

  /** Commits the messages finished so far, together with their count. If that fails, they stay for the last entry. */
  async #commitStep(stored: readonly MemberFilter[], rest: Omit<GroupFilters, 'filters'>): Promise<void> {
    this.#set(stored, rest);
    const isApplied = await this.#hooks.commit([...this.commands]);
    if (isApplied) this.commands.length = 0;
    this.#room = isApplied ? this.#entryMessages : 0;
  }

  #miss(cause: Missed['cause'], filter: MemberFilter | undefined, count: number): void {
    this.missed = {
      cause,
      filter: filter?.canonical ?? '',
      count: (this.missed?.count ?? 0) + count,
      atMs: this.#nowMs,
    };
  }

  /** Renews each expired filter whose consumer still holds a message. A consumer sends no receives during a long job. */
  async #renewBusy(stored: readonly MemberFilter[], members: Members): Promise<void> {
    const wanted = members.filters;
    const expired = without(stored, wanted);
    if (expired.length === 0) return;
    const [{ clients }, nowMs] = [this.#context, this.#nowMs];
    for (const progress of this.#queues) {
      const held: number[] = [];
      progress.leases.active.each((offset, lease) => {
        if (isHeld(lease) && clients.leaseEnd(lease) > nowMs) held.push(offset);
      });
      await this.#scan(progress, held, firstMatchOf(this.#share, expired, wanted), (filter) => {
        if (filter !== undefined) members.renew(filter);
        return true;
      });
    }
  }

  /** Finds the finished messages that only the added filters match. They are recovered during startup, and reported later. */
  async #findSkipped(
    progress: QueueProgress,
    { from, startupEndMs }: GroupFilters,
    { stored, added }: Record<'stored' | 'added', readonly MemberFilter[]>,
  ): Promise<void> {
    const [topic, { ref, next }] = [this.#topic, progress];
    if (progress.mode !== 'leases') return;
    const recovers = this.#nowMs < startupEndMs;
    const limits = recovers ? scanLimits.toRecover : scanLimits.toReport;
    const first = Math.max(
      from[ref.queueId - topic.firstQueue] ?? 0,
      minOffset(topic, this.#context.queues, ref.queueId),
    );
    const start = Math.max(first, next - Math.ceil(limits.messages / this.#queues.length));
    const passed: number[] = [];
    for await (const slice of this.#slices(turnLookups, range(start, next)))
      passed.push(...slice.filter((offset) => progress.isFinished(offset)));
    const room = recovers
      ? Math.min(this.#room, this.#context.limits[memberWindowOf(topic)] - progress.waiting)
      : 0;
    const offsets: number[] = [];
    const messageGroups: number[] = [];
    let bytes = limits.bytes / this.#queues.length;
    const match = firstMatchOf(this.#share, added, stored);
    const isComplete = await this.#scan(progress, passed, match, (filter, offset, record) => {
      if (filter !== undefined && offsets.length >= room) this.#miss('joined', filter, 1);
      else if (filter !== undefined) {
        offsets.push(offset);
        if (isOrdered(topic.config.type)) messageGroups.push(messageGroupHash(record, 0) ?? 0);
      }
      return (bytes -= record.length) > 0;
    });
    if (recovers && (!isComplete || start > first)) this.#miss('joined', added[0], 0);
    this.#room -= offsets.length;
    if (offsets.length > 0) this.commands.push({ kind: 'recoverSkipped', ...ref, offsets, messageGroups });
  }

  /** Finishes the leased messages that only the expired filters match. A report also counts the new ones that receives will skip. */
  async #skipUnwanted(
    progress: QueueProgress,
    wanted: readonly MemberFilter[],
    expired: readonly MemberFilter[],
    { commitStep, isReported }: { commitStep: () => Promise<void>; isReported: boolean },
  ): Promise<void> {
    if (this.#room <= 0 || wanted.some(({ matcher }) => matcher === undefined)) return;
    const entries: number[] = [];
    const { ref, next, leases } = progress;
    const aheadMax = isReported ? Math.ceil(scanLimits.toReport.messages / this.#queues.length) : 0;
    const first = Math.max(next, minOffset(this.#topic, this.#context.queues, ref.queueId));
    const ahead = range(first, Math.min(this.#topic.maxOffset(ref.queueId), first + aheadMax));
    const match = firstMatchOf(this.#share, expired, wanted);
    const visit = (filter: MemberFilter | undefined, offset: number): boolean => {
      const lease = leases.get(offset);
      if (filter === undefined || progress.isFinished(offset)) return true;
      this.discarded += 1;
      if (isReported) this.#miss('expired', filter, 1);
      if (lease === undefined) return true;
      entries.push(offset, lease.generation);
      return --this.#room > 0;
    };
    for await (const slice of this.#slices(expiryStepMessages, leases.offsets(), ahead)) {
      await this.#scan(progress, slice, match, visit);
      if (entries.length > 0) this.commands.push({ kind: 'ack', ...ref, entries: entries.splice(0) });
      if (this.#entryMessages - this.#room >= expiryStepMessages) await commitStep();
      if (this.#room <= 0) return;
    }
  }

  /** Divides offsets into slices, and yields to the event loop between them. */
  async *#slices(size: number, ...sources: readonly Iterable<number>[]): AsyncGenerator<number[]> {
    const slice: number[] = [];
    for (const source of sources)
      for (const offset of source) {
        if (slice.push(offset) < size) continue;
        yield slice.splice(0);
        await nextTurn(this.#hooks);
        if (this.#context.closed) return;
      }
    yield slice;
  }

  /** Reads messages until `visit` returns false. Returns whether it read them all. Unreadable ones must not stop the group. */
  async #scan(
    { ref: { queueId } }: QueueProgress,
    offsets: readonly number[],
    match: ReturnType<typeof firstMatchOf>,
    visit: (filter: MemberFilter | undefined, offset: number, record: Buffer) => boolean,
  ): Promise<boolean> {
    const reader = new QueueReader(this.#context);
    const scan = { continues: true, isIntact: true };
    for (let at = 0; at < offsets.length && scan.continues && !this.#context.closed; at += turnMessages) {
      if (at > 0) await nextTurn(this.#hooks);
      try {
        await reader.each(
          { topic: this.#topic, queueId },
          offsets.slice(at, at + turnMessages),
          (offset, record) =>
            !isVisibleTo(record, this.#group) ||
            andThen(match(record), (filter) => (scan.continues = visit(filter, offset, record))),
          this.#context.unreadable,
        );
      } catch (error) {
        if (!FlotillaError.is(error) || error.code === 'INTERNAL') throw error;
        scan.isIntact = false;
      }
    }
    return scan.continues && scan.isIntact;
  }
}

/** Keeps a later filter from recovering or reporting the messages that were finished before an expiry. */
function afterExpiry(old: GroupFilters): Omit<GroupFilters, 'filters'> {
  return { ...old, from: [], startupEndMs: 0 };
}

function* range(start: number, end: number): Generator<number> {
  for (let offset = start; offset < end; offset++) yield offset;
}
