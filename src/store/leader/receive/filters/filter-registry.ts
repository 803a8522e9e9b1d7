import { done, refused, type Outcome } from '../../../../errors/outcome.ts';
import { dataFormats } from '../../../../model/data-formats.ts';
import { several } from '../../../../model/util/figures.ts';
import type { CompiledFilter } from '../../../../model/filter/filter-cache.ts';
import {
  groupFilterLimits,
  withoutConsumer,
  type ExpiredFilter,
  type FilterProblem,
} from '../../../../model/filter/group-filters.ts';
import type { ReceiveRequest, Reply } from '../../../api.ts';
import type { GroupFilters, Missed } from '../../../codecs/group-filters.ts';
import type { TopicState } from '../../../topics/topics.ts';
import { fixedWork } from '../../command-work.ts';
import type { LeaderContext } from '../../context.ts';
import { notLeader, overloaded, unreadable } from '../../refusals.ts';
import { hasMemberFilter, type GroupReceives } from '../group-receives.ts';
import type { MixedFilters } from '../mixed-filters.ts';
import type { Work } from '../../work-queue.ts';
import { FilterChange } from './filter-change.ts';
import {
  memberFilter,
  Members,
  noFilter,
  rowOf,
  without,
  type MemberFilter,
  type StoredFilters,
} from './members.ts';
import { memberWindowOf } from '../selectors/selector-window.ts';
import type { FinishUnclaimed, UnclaimedState } from './unclaimed.ts';
import { Sweep } from '../../../../runtime/sweep.ts';

/*
 * Different filters in one consumer group (S97).
 *
 * - A filter is replicated before any receive uses it, so every later leader knows it. A group that has never used a filter
 *   stores nothing.
 * - With one filter, receives take the ordinary path. With several, each filter acts as a selector (`../selectors`), except that
 *   the messages that no filter matches are skipped.
 * - The replicated filters change only while no receive is in progress. A filter is removed together with its waiting messages.
 * - From data format 9, a filter without a consumer stays as an expired filter, until its consumer returns or an operator removes it.
 *   The leader dead-letters the messages that only expired filters match (S132).
 */

const sweepMs = 1000;
/** How long a full window is reported after it last blocked a receive. */
const blockedReportMs = 10_000;

/** An operator's request to remove expired filters. */
export interface Removal {
  /** The canonical form of the filter to remove, or undefined for all of them. */
  readonly only: string | undefined;
  readonly reply: Reply<readonly ExpiredFilter[]>;
}

interface Entry extends UnclaimedState {
  readonly topic: TopicState;
  readonly group: string;
  readonly members: Members;
  blockedAtMs: number;
}

type Compiled = MixedFilters & StoredFilters;

type Consumed = Pick<GroupReceives, 'topic' | 'group'>;

/** Tracks the filters of each consumer group's members, and keeps the replicated filters up to date. */
export class FilterRegistry {
  readonly #context: LeaderContext;
  readonly #soon: (run: () => void) => void;
  /** The key is the consumer group's progress on the topic, so a deletion also drops the entry. */
  readonly #entries = new WeakMap<object, Entry>();
  /** The entries that have several filters or a problem. */
  readonly #watched = new Set<Entry>();
  /** The progress of the consumer groups that have consumed without a filter under an earlier leader. */
  readonly #unfiltered = new WeakSet<object>();
  /** The key stays the same while only the counts of expired filters change, so that searches keep their results. */
  readonly #compiled = new WeakMap<GroupFilters['filters'], Compiled>();
  readonly #removals = new Map<GroupReceives, Removal[]>();
  readonly #finishUnclaimed: FinishUnclaimed;
  /** The topics that `#inherit` has yet to examine. */
  readonly #inherited: Set<TopicState>;
  readonly #aging: Sweep;
  #sweptMs: number;

  constructor(context: LeaderContext, soon: (run: () => void) => void, finishUnclaimed: FinishUnclaimed) {
    this.#context = context;
    this.#finishUnclaimed = finishUnclaimed;
    this.#soon = soon;
    this.#sweptMs = context.elapsedMs();
    this.#aging = new Sweep(context.slicing);
    this.#inherited = new Set(this.isEnabled ? context.state.topics.all() : []);
    new Sweep(context.slicing).start(this.#inherited, (topic) => this.#inherit(topic));
  }

  /** Examines what earlier leaders have left in a topic. This must precede the topic's first receive. */
  #inherit(topic: TopicState): void {
    if (!this.#inherited.delete(topic)) return;
    for (const [group, byQueue] of topic.groups) {
      const stored = topic.filtersOf(group);
      if (stored?.missed !== undefined || hasExpired(stored)) this.#watch(this.#entryOf({ topic, group }));
      if (
        stored === undefined &&
        byQueue.some((progress) => progress?.mode === 'leases' && progress.next > 0)
      )
        this.#unfiltered.add(byQueue);
    }
  }

  /** Takes over the filters that a move or a restore has added to the topic. Each gets a full period for its consumer to connect. */
  adopt(topic: TopicState): void {
    for (const group of topic.groups.keys()) {
      const stored = topic.filtersOf(group);
      const entry = stored && this.#entryOf({ topic, group });
      for (const source of stored?.filters ?? []) entry?.members.renew(memberFilter(source));
      this.#watch(entry);
    }
  }

  get isEnabled(): boolean {
    return this.#context.limits.filterExpiryMs > 0 && this.#context.format() >= dataFormats.groupFilters;
  }

  /** Records a request's filter, unless the consumer group has yet to begin. Returns a refusal if the group has too many filters. */
  record(
    receives: GroupReceives,
    request: ReceiveRequest,
    filter: CompiledFilter,
  ): Outcome<never> | undefined {
    const entry = this.isEnabled ? this.#entryOf(receives) : undefined;
    if (entry === undefined) return undefined;
    const { members } = entry;
    // JMS and MQTT consumers count as members without a filter, so nothing is skipped on their behalf.
    const isRecorded = hasMemberFilter(request)
      ? members.record(request.clientId, request.filter, filter)
      : members.record(request.clientId, noFilter.source, noFilter);
    if (isMixed(entry)) this.#watch(entry);
    if (members.hasChanged) receives.waiter.wake();
    if (isRecorded) return undefined;
    const { filters, totalChars } = groupFilterLimits;
    return refused(
      'LIMIT_EXCEEDED',
      `consumer group ${receives.group} may use ${filters} different filters with ${totalChars} characters in total on a topic; use another consumer group for this filter`,
    );
  }

  /** Whether the consumer group has several filters, or will have once they are replicated. */
  isMixed(receives: GroupReceives): boolean {
    const entry = this.#find(receives);
    return entry !== undefined && isMixed(entry);
  }

  /** Returns the replicated filters if there are several. */
  mixedOf(receives: GroupReceives): MixedFilters | undefined {
    const entry = this.#find(receives);
    return entry !== undefined && isMixed(entry) ? this.#storedOf(entry) : undefined;
  }

  /** Whether `change` must run before the consumer group's next receive. */
  isOutdated(receives: GroupReceives): boolean {
    return this.#hasChanged(receives) || this.#removals.has(receives);
  }

  /** Lists the expired filters that a removal would remove. */
  expiredOf({ topic, group }: Consumed, only: string | undefined): ExpiredFilter[] {
    const entry = this.isEnabled ? this.#entryOf({ topic, group }) : undefined;
    return selected((entry && this.#storedOf(entry))?.expired ?? [], only).map((filter) => {
      const { deadLetters, skipped } = rowOf(topic.filtersOf(group), filter);
      return { filter: filter.canonical, deadLetters, skipped };
    });
  }

  /** Queues a removal for the consumer group's next `change`. */
  remove(receives: GroupReceives, removal: Removal): void {
    this.#removals.set(receives, [...(this.#removals.get(receives) ?? []), removal]);
  }

  /** The consumer groups for which a removal is queued. */
  get removing(): Iterable<GroupReceives> {
    return this.#removals.keys();
  }

  resign(): void {
    for (const receives of this.removing)
      for (const { reply } of this.#takeRemovals(receives, Infinity)) reply(notLeader);
  }

  #takeRemovals(receives: GroupReceives, count: number): Removal[] {
    const waiting = this.#removals.get(receives) ?? [];
    const taken = waiting.splice(0, count);
    if (waiting.length === 0) this.#removals.delete(receives);
    return taken;
  }

  #hasChanged(receives: GroupReceives): boolean {
    const entry = this.#find(receives);
    if (entry?.members.hasChanged !== true) return false;
    const [wanted, stored] = [entry.members.filters, this.#storedOf(entry)?.filters ?? [noFilter]];
    return (entry.members.hasChanged = wanted.length !== stored.length || without(wanted, stored).length > 0);
  }

  /** Commits one change of the replicated filters, and then calls `end` with the failure, if any. */
  change(receives: GroupReceives, end: (failure: Outcome<never> | undefined) => void): void {
    // A returning consumer must revive its filter before a removal can affect it.
    const [removal] = this.#hasChanged(receives) ? [] : this.#takeRemovals(receives, 1);
    const removed = removal === undefined ? [] : this.expiredOf(receives, removal.only);
    void this.#commit(receives, removal, (failure) => {
      removal?.reply(failure ?? done(removed));
      if (failure !== undefined)
        for (const { reply } of this.#takeRemovals(receives, Infinity)) reply(overloaded);
      end(failure);
    });
  }

  async #commit(
    receives: GroupReceives,
    removal: Removal | undefined,
    end: (failure: Outcome<never> | undefined) => void,
  ): Promise<void> {
    const { topic, group } = receives;
    const { name } = topic.config;
    const { deleting, workQueue, host, barriers, discards } = this.#context;
    const entry = this.#find(receives);
    if (entry === undefined) return end(undefined);
    const isDeleted = (): boolean =>
      this.#find(receives) !== entry || deleting.topics.has(name) || deleting.hasOffsets(name, group);
    const submit = (work: Work): void =>
      void workQueue.submit({ ...work, emit: (draft) => isDeleted() || work.emit(draft) });
    const change = new FilterChange(this.#context, topic, group, {
      soon: this.#soon,
      commit: (commands) =>
        new Promise((resolve) => submit(fixedWork(commands, ({ kind }) => resolve(kind === 'done')))),
    });
    const stored = this.#storedOf(entry) ?? { filters: [], expired: [] };
    let isComplete = true;
    try {
      if (removal === undefined) await change.build(stored, entry.members);
      else isComplete = await change.remove(selected(stored.expired, removal.only), stored);
    } catch (error) {
      return end(unreadable(name, error));
    }
    const work = fixedWork(change.commands, (outcome) => {
      const discard = {
        topic: name,
        reader: group,
        reason: 'filter-expired',
        count: change.discarded,
      } as const;
      if (outcome.kind !== 'done') {
        discards.recordIfUnknown(outcome, [discard]);
        return end(outcome);
      }
      if (change.commands.some(({ kind }) => kind === 'recoverSkipped')) barriers.forget(topic, group);
      if (change.missed !== undefined)
        host.onSkipped({ topic: name, group, what: missedText(change.missed) });
      discards.record(discard);
      this.#watch(entry);
      return end(isComplete ? undefined : overloaded);
    });
    submit(removal === undefined ? work : this.#context.changeIds.once(removal.reply, work));
  }

  tick(): void {
    const elapsedMs = this.#context.elapsedMs() - this.#sweptMs;
    if (elapsedMs < sweepMs || this.#aging.isRunning) return;
    this.#sweptMs += elapsedMs;
    this.#aging.start(this.#watched, (entry) => {
      entry.members.age(elapsedMs, this.#context.limits.filterExpiryMs);
      if (entry.members.hasChanged)
        this.#context.wakeups.wakeConsumers({ topic: entry.topic.config.name, group: entry.group });
      const isSettled = !isMixed(entry) && this.problemsOf(entry).length === 0;
      if (isSettled || this.#find(entry) !== entry) this.#watched.delete(entry);
    });
  }

  get problems(): FilterProblem[] {
    return [...this.#watched].flatMap((entry) => (this.#find(entry) === entry ? this.problemsOf(entry) : []));
  }

  problemsOf({ topic, group }: Consumed): FilterProblem[] {
    const nowMs = this.#context.clock();
    const missed = topic.filtersOf(group)?.missed;
    const texts =
      missed !== undefined && nowMs < missed.atMs + groupFilterLimits.reportMs ? [missedText(missed)] : [];
    const expired = this.expiredOf({ topic, group }, undefined);
    for (const each of expired.filter(({ deadLetters, skipped }) => deadLetters + skipped > 0))
      texts.push(expiredText(each));
    if (nowMs < (this.#find({ topic, group })?.blockedAtMs ?? -Infinity) + blockedReportMs)
      texts.push(
        `a queue is blocked, because the messages that wait for a slow or stopped consumer have reached limits.${memberWindowOf(topic)}`,
      );
    return texts.map((what) => ({ topic: topic.config.name, group, what }));
  }

  #watch(entry: Entry | undefined): void {
    if (entry !== undefined) this.#watched.add(entry);
  }

  #find({ topic, group }: Consumed): Entry | undefined {
    const byQueue = topic.deleted ? undefined : topic.groups.get(group);
    return byQueue && this.#entries.get(byQueue);
  }

  #entryOf(consumed: Consumed): Entry | undefined {
    const { topic, group } = consumed;
    this.#inherit(topic);
    const byQueue = topic.groups.get(group);
    if (byQueue === undefined) return undefined;
    const known = this.#entries.get(byQueue);
    if (known !== undefined) return known;
    const filters =
      topic.filtersOf(group)?.filters.map(memberFilter) ?? (this.#unfiltered.has(byQueue) ? [noFilter] : []);
    const members = new Members(filters, this.#isAlive);
    const entry = { topic, group, members, blockedAtMs: -Infinity, isDeadLettering: false, pausedUntilMs: 0 };
    this.#entries.set(byQueue, entry);
    return entry;
  }

  readonly #isAlive = (clientId: string): boolean =>
    this.#context.clients.isAlive(clientId, this.#context.clock());

  #storedOf(entry: Entry): Compiled | undefined {
    const stored = entry.topic.filtersOf(entry.group);
    if (stored === undefined) return undefined;
    const known = this.#compiled.get(stored.filters);
    if (known?.expired.length === stored.expired.length) return known;
    const { topic } = entry;
    const filters = stored.filters.map(memberFilter);
    const expired = stored.expired.map(({ source }) => memberFilter(source));
    const isCurrent = (): boolean => this.#storedOf(entry) === compiled;
    const compiled: Compiled = {
      filters,
      expired,
      deadLetter: (progress, offsets, onEnd) => {
        this.#finishUnclaimed({ topic, progress, offsets, expired, isCurrent, onEnd }, entry);
        return entry.isDeadLettering ? 0 : entry.pausedUntilMs;
      },
      onBlocked: () => void (entry.blockedAtMs = this.#context.clock()),
    };
    this.#compiled.set(stored.filters, compiled);
    return compiled;
  }
}

function hasExpired(stored: GroupFilters | undefined): boolean {
  return stored !== undefined && stored.expired.length > 0;
}

function isMixed({ topic, group, members }: Entry): boolean {
  const stored = topic.filtersOf(group);
  return members.size > 1 || hasExpired(stored) || (stored?.filters.length ?? 0) > 1;
}

function selected(expired: readonly MemberFilter[], only: string | undefined): MemberFilter[] {
  return expired.filter(({ canonical }) => only === undefined || canonical === only);
}

function expiredText({ filter, deadLetters, skipped }: ExpiredFilter): string {
  const beyond =
    skipped === 0 ? '' : `, and skipped ${several(skipped, 'message')} beyond limits.filterWindow`;
  return `the filter "${filter}" ${withoutConsumer} ${several(deadLetters, 'message')}${beyond}`;
}

function missedText({ cause, filter, count }: Missed): string {
  const skipped = count === 0 ? 'may have skipped messages' : `skipped at least ${several(count, 'message')}`;
  const why =
    cause === 'joined' ? 'before its first consumer connected' : 'because it no longer has a consumer';
  return `the group ${skipped} for the filter "${filter}" ${why}`;
}
