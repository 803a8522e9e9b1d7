import { done, mapDone, refused } from '../../../errors/outcome.ts';
import {
  formatOfRecord,
  withoutPolicy,
  type BrokerGroupRecord,
  type BrokerGroupTable,
} from '../../settings/broker-groups.ts';
import { compareVersions, unversioned } from '../../settings/version.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { commandWork } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { lastOpen, noFormat, noVersions, notLeader } from '../refusals.ts';

const recordBytes = 256;

/**
 * Records which broker groups exist, so that a broker group that is down can be reported as missing. Also records the mode, such
 * as `open` or `leaving`, that an operator has set for each broker group. Every broker group writes its own record, and the other
 * broker groups copy that record when they sync their settings.
 */
export class BrokerGroupProcessor {
  readonly #context: LeaderContext;
  /** The names of the broker groups for which a change to a mode other than `open` is in flight. */
  readonly #closing = new Set<string>();

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** The broker groups in the cluster, according to the local state. */
  get known(): Pick<BrokerGroupTable, 'names' | 'modeOf' | 'isGone'> {
    return this.#context.state.brokerGroups;
  }

  /**
   * Records that this leader's broker group exists, even if an operator removed its record with `forget`. The new record's
   * version is only 1 ms above the previous version, so that a concurrent change by an operator wins.
   */
  announce(reply: Reply<null>): void {
    const { groupName: name, state } = this.#context;
    if (state.brokerGroups.has(name)) return reply(done(null));
    const ms = (state.brokerGroups.records.get(name)?.stamp.ms ?? 0) + 1;
    const stamp = { ms, brokerGroup: name };
    return this.#log(() => ({ name, deleted: false, mode: 'open', stamp }), reply);
  }

  /** Marks a broker group as permanently gone, so that it is no longer reported as missing. */
  forget(name: string, reply: Reply<null>): void {
    this.#context.settingsSync.whenCompared(() => {
      if (this.#context.state.brokerGroups.has(name))
        this.#decide({ name, deleted: true, mode: 'open' }, reply);
      else reply(done(null));
    });
  }

  /**
   * Sets a broker group's mode, and replies with the record that the other broker groups must adopt. If `record` already has a
   * version, the change was first accepted by another broker group, so this method stores the record unchanged.
   */
  setMode(record: BrokerGroupRecord, reply: Reply<BrokerGroupRecord>): void {
    const { settingsSync, state, reads, format, groupName } = this.#context;
    const { name, mode, stamp } = record;
    if (stamp.ms > unversioned.ms)
      return this.adopt(record, (outcome) => reply(mapDone(outcome, () => record)));
    return settingsSync.whenCompared(() => {
      if (format() < formatOfRecord(record)) return reply(noFormat(groupName, formatOfRecord(record)));
      const known = state.brokerGroups.records.get(name);
      if (known !== undefined && isSatisfiedBy(known, record))
        return reads.read(this.#confirming(reply), () => done(known));
      if (known?.mode === 'retired')
        return reply(refused('CHANGE_REFUSED', `broker group "${name}" has left the cluster`));
      if (mode !== 'open' && mode !== 'read-only' && !this.#hasOpen(name)) return reply(lastOpen(name));
      if (mode !== 'open') this.#closing.add(name);
      const end: Reply<null> = (outcome) => {
        this.#closing.delete(name);
        this.#confirming(reply)(mapDone(outcome, () => state.brokerGroups.records.get(name) ?? record));
      };
      return this.#decide({ ...record, deleted: false }, end, reply);
    });
  }

  /** Whether any broker group other than the one named `without` is in the mode `open`, and so accepts new messages. */
  #hasOpen(without: string): boolean {
    const { brokerGroups } = this.#context.state;
    const isOpen = (name: string): boolean =>
      brokerGroups.modeOf(name) === 'open' && !this.#closing.has(name);
    return brokerGroups.names.some((name) => name !== without && isOpen(name));
  }

  /**
   * Reopens one broker group if no broker group is in the mode `open`. That can happen when two broker groups close concurrently,
   * each assuming that the other stays open. Every leader reverts the most recent mode change, so all leaders reopen the same
   * broker group. A cluster that an operator has made read-only stays closed.
   */
  keepOneOpen(reply: Reply<null>): void {
    const { names, records, isReadOnly } = this.#context.state.brokerGroups;
    const known = names.flatMap((name) => records.get(name) ?? []);
    const last = known.toSorted((a, b) => compareVersions(b.stamp, a.stamp))[0];
    if (last === undefined || isReadOnly || known.some(({ mode }) => mode === 'open'))
      return reply(done(null));
    return this.#decide({ name: last.name, deleted: false, mode: 'open' }, reply);
  }

  /** Stores a `BrokerGroupRecord` that was received from another broker group, unless the local record is at least as new. */
  adopt(received: BrokerGroupRecord, reply: Reply<null>): void {
    const record = this.#context.settingsSync.hasStoredPolicies ? received : withoutPolicy(received);
    const confirm = this.#confirming(reply);
    if (this.#context.state.brokerGroups.records.isChangedBy(record)) this.#log(() => record, confirm);
    else confirm(done(null));
  }

  /** Once read-only mode has been confirmed, no send may be stored. */
  #confirming<T>(reply: Reply<T>): Reply<T> {
    const { state, workQueue } = this.#context;
    return (outcome) => (state.brokerGroups.isReadOnly ? workQueue.afterSends(reply) : reply)(outcome);
  }

  /** @param requestReply identifies the admin change, if there is one (`ChangeIdProcessor.once`) */
  #decide(
    record: Omit<BrokerGroupRecord, 'stamp'>,
    reply: Reply<null>,
    requestReply: Reply<never> = reply,
  ): void {
    const { settingsSync, state } = this.#context;
    const stamped = (nowMs: number): BrokerGroupRecord => {
      const knownMs = state.brokerGroups.records.get(record.name)?.stamp.ms ?? 0;
      return { ...record, stamp: settingsSync.newVersion(nowMs, knownMs) };
    };
    this.#log(stamped, reply, requestReply);
  }

  #log(
    record: (nowMs: number) => BrokerGroupRecord,
    reply: Reply<null>,
    requestReply: Reply<never> = reply,
  ): void {
    const { closed, settingsSync, workQueue, changeIds } = this.#context;
    if (closed || settingsSync.isOff) return reply(closed ? notLeader : noVersions);
    const work = commandWork({
      bytes: recordBytes,
      encode: (nowMs) => encodeCommand({ kind: 'noteBrokerGroup', record: record(nowMs) }),
      applied: () => reply(done(null)),
      failed: reply,
    });
    workQueue.submit(changeIds.once(requestReply, work));
  }
}

/** A request without a policy keeps that of a decommission in progress. */
function isSatisfiedBy(
  known: BrokerGroupRecord,
  { mode, stored = known.stored }: BrokerGroupRecord,
): boolean {
  return !known.deleted && known.mode === mode && known.stored === stored;
}
