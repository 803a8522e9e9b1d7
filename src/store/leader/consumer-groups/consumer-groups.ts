import { clientIdOf } from '../../../model/identity/client-key.ts';
import { retryKey } from '../../../model/resource-key.ts';
import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import type { ListPage } from '../../../model/util/list-page.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { formatOfChange, type GroupChange } from '../../settings/group-settings.ts';
import { changeOf, recordOf } from '../../settings/groups.ts';
import type { Discard } from '../../../model/discards.ts';
import { commandWork } from '../command-work.ts';
import { archiveWaitProblems, archiveWaitsOf } from './archive-waits.ts';
import type { LeaderContext } from '../context.ts';
import { offsetsKey } from '../topics/deletions.ts';
import { groupLag, groupQueues, listSubscriptions, subscriptionsOf } from '../group-queues.ts';
import type { ReceiveProcessor } from '../receive/receive-processor.ts';
import { orderWaitsOf } from '../receive/order-waits.ts';
import type { Stalls } from '../leases/stalls.ts';
import { listGroups } from './group-listing.ts';
import { noFormat, noVersions, notLeader } from '../refusals.ts';
import {
  type GroupSettings,
  type GroupStatus,
  type GroupPart,
  settingsProblem,
  withArchiveWaits,
  withLimits,
} from '../../../model/groups.ts';
import type { ByUser } from '../../../model/quotas.ts';
import { settingsNeed } from '../memory-admission.ts';
import { QuotaAdmission } from '../quota-admission.ts';
import type { LagTimes } from '../backlogs/lag-times.ts';

const groupPattern = /^[%|a-zA-Z0-9_-]{1,255}$/;

interface Parts {
  readonly lagTimes: LagTimes;
  readonly receives: ReceiveProcessor;
  readonly stalls: Stalls;
}

/** Handles changes to consumer groups and queries about them. */
export class ConsumerGroupProcessor {
  readonly #context: LeaderContext;
  readonly #receives: ReceiveProcessor;
  readonly #stalls: Stalls;
  readonly #lagTimes: LagTimes;

  constructor(context: LeaderContext, { receives, stalls, lagTimes }: Parts) {
    this.#context = context;
    this.#receives = receives;
    this.#stalls = stalls;
    this.#lagTimes = lagTimes;
  }

  describe(group: string, reply: Reply<GroupStatus>): void {
    this.#context.settingsSync.read(reply, () => {
      const { groups, topics: table } = this.#context.state;
      const topics = table.topicsOf(group);
      const subscriptions = listSubscriptions(this.#context, this.#receives, group);
      const hasClassicClients = this.#context.classicClients.entries('consumer', group).size > 0;
      if (topics.length === 0 && !hasClassicClients && !groups.configured.has(group))
        return refused(
          'GROUP_NOT_FOUND',
          `consumer group ${group} has no settings or progress in this broker group`,
        );
      return done({
        group,
        settings: groups.settings(group),
        queues: topics.flatMap((topic) => groupQueues(this.#context, topic, group)),
        subscriptions,
        stalls: topics.flatMap((topic) => this.#stalls.of(topic, group)),
        ...withArchiveWaits(topics.flatMap((topic) => archiveWaitsOf(this.#context, topic, group))),
        ...withLimits(
          topics.flatMap((topic) => [
            ...this.#stalls.limitsOf(topic, group),
            ...this.#context.throttles.limitsOf(topic, group),
            ...orderWaitsOf(this.#context, topic, group),
            ...this.#context.relocation.limitsOf(topic),
          ]),
        ),
      });
    });
  }

  archiveProblems(): string[] {
    return archiveWaitProblems(this.#context);
  }

  /** Replies with the consumer group's settings, or with the defaults if it has not been configured. */
  settings(group: string, reply: Reply<GroupSettings>): void {
    this.#context.settingsSync.read(reply, () => done(this.#context.state.groups.settings(group)));
  }

  /**
   * Sets a consumer group's settings or deletes the consumer group. The reply holds the change with its version, which the other
   * broker groups must adopt. Before data format 3, the reply is null, and the other broker groups apply the original change
   * instead. A deletion is refused with CHANGE_REFUSED while the consumer group has active clients.
   */
  change(change: ByUser<GroupChange>, reply: Reply<GroupChange | null>): void {
    if (change.stamp !== undefined) this.#adopt(change, reply);
    else this.#context.settingsSync.whenCompared(() => this.#decide(change, reply));
  }

  #decide(change: ByUser<GroupChange>, reply: Reply<GroupChange | null>): void {
    const problem = this.#context.closed ? notLeader : this.#problem(change);
    if (problem !== undefined) return reply(problem);
    const { settingsSync, state } = this.#context;
    const { records } = state.groups;
    return this.#log(change, reply, () => {
      const record = records.get(change.group);
      return record === undefined || settingsSync.isOff ? null : changeOf(record);
    });
  }

  /**
   * Applies a consumer group change that this broker group missed and has now received from another broker group. A missed
   * deletion removes only the settings and keeps the progress if the consumer group may have been recreated in the meantime. The
   * signs of a recreation are that the consumer group has active clients, or that an earlier deletion is already recorded.
   */
  catchUp(change: GroupChange, reply: Reply<null>): void {
    const { group, kind } = change;
    const isKnown = this.#context.state.groups.records.get(group)?.deleted === true;
    const keepsProgress = kind === 'delete' && (isKnown || this.#inUse(group) !== undefined);
    this.#adopt(keepsProgress ? { ...change, kind: 'unset' } : change, reply);
  }

  #adopt(change: GroupChange, reply: Reply<null>): void {
    const { settingsSync, state, closed } = this.#context;
    const problem = closed ? notLeader : settingsSync.isOff ? noVersions : undefined;
    if (problem !== undefined) return reply(problem);
    if (!state.groups.records.isChangedBy(recordOf(change))) return reply(done(null));
    const inUse = change.kind === 'delete' ? this.#inUse(change.group) : undefined;
    return inUse === undefined ? this.#log(change, reply, () => null) : reply(inUse);
  }

  #log<T>(change: ByUser<GroupChange>, reply: Reply<T>, result: () => T): void {
    const { settingsSync, deleting, state, workQueue } = this.#context;
    const format = formatOfChange(change);
    if (this.#context.format() < format) return reply(noFormat(this.#context.groupName, format));
    const { groups } = deleting;
    let first = false;
    let backlogs: readonly Discard[] = [];
    const forget = (): void => {
      if (first) groups.delete(change.group);
    };
    const admission = new QuotaAdmission(this.#context);
    const work = commandWork({
      bytes: 1024,
      mayProceed: () => {
        const refusal = this.#admit(change, admission);
        if (refusal !== undefined) reply(refusal);
        return refusal === undefined;
      },
      encode: (nowMs) => {
        first = change.kind === 'delete' && !groups.has(change.group);
        if (first) groups.add(change.group);
        backlogs = first ? this.#backlogsOf(change.group) : [];
        const known = state.groups.records.get(change.group);
        return encodeCommand({
          kind: 'changeGroup',
          change: { ...settingsSync.stamp(nowMs, known?.stamp.ms ?? 0), ...change },
        });
      },
      undo: forget,
      applied: () => {
        forget();
        for (const backlog of backlogs)
          if (state.topics.get(backlog.topic)?.groups.has(change.group) === false)
            this.#context.discards.record(backlog);
        if (first && state.topics.get(retryKey(change.group))?.groups.has(change.group) === false)
          for (const processor of this.#context.processors()) processor.groupDeleted?.(change.group);
        reply(done(result()));
      },
      failed: (outcome) => {
        this.#context.discards.recordIfUnknown(outcome, backlogs);
        reply(outcome);
      },
    });
    workQueue.submit(this.#context.changeIds.once(reply, admission.around(work)));
  }

  /** A change with a version is never refused, because another broker group has already accepted it. */
  #admit(
    { kind, group, stamp, user = '' }: ByUser<GroupChange>,
    admission: QuotaAdmission,
  ): Outcome<never> | undefined {
    const { state, format } = this.#context;
    if (kind !== 'set' || stamp !== undefined || state.groups.configured.has(group)) return undefined;
    const owner = format() >= dataFormats.settingsOwners ? user : '';
    const need = state.topics.isConsumer(group) ? undefined : settingsNeed;
    admission.admits('groupSettings', { topic: '', name: group, user: owner, rows: 1 }, need);
    return admission.refusal;
  }

  #backlogsOf(group: string): readonly Discard[] {
    const { state, deleting } = this.#context;
    return state.topics
      .topicsOf(group)
      .filter(({ config }) => !deleting.offsets.has(offsetsKey(config.name, group)))
      .map((topic) => ({
        topic: topic.config.name,
        reader: group,
        reason: 'deleted',
        count: groupLag(this.#context, topic, group),
      }));
  }

  #problem(change: GroupChange): Outcome<never> | undefined {
    const { group } = change;
    if (!groupPattern.test(group)) return refused('INVALID_ARGUMENT', `invalid consumer group name ${group}`);
    if (change.kind !== 'set') return this.#inUse(group);
    const fault = settingsProblem(change.settings);
    return fault === undefined ? undefined : refused('INVALID_ARGUMENT', fault);
  }

  /**
   * Returns a refusal if the consumer group has active clients, because a deletion would redeliver the messages they are
   * processing.
   */
  #inUse(group: string): Outcome<never> | undefined {
    const [client] = subscriptionsOf(this.#context, this.#receives, group);
    if (client === undefined) return undefined;
    const text = `client ${clientIdOf(client.clientId)} is still active in consumer group ${group}; stop the group's clients first`;
    return refused('CHANGE_REFUSED', text);
  }

  list(reply: Reply<readonly GroupPart[]>, page: ListPage | null = null): void {
    const onConfirmed = (outcome: Outcome<null>): void => {
      if (outcome.kind === 'done') void listGroups(this.#context, this.#lagTimes, page).then(reply);
      else reply(outcome);
    };
    this.#context.settingsSync.read(onConfirmed, () => done(null));
  }
}
