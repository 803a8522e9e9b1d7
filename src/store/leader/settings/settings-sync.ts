import { done, type Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import type { AccessChange } from '../../settings/access-codec.ts';
import { withoutPolicy, type BrokerGroupRecord } from '../../settings/broker-groups.ts';
import type { QuotaRecord } from '../../settings/prefix-quotas.ts';
import { partCount } from '../../settings/record-sums.ts';
import {
  adoptionOf,
  withoutIdentityParts,
  withoutMqttRules,
  type UserRecord,
} from '../../settings/user-record.ts';
import type { RecordVersion } from '../../settings/version.ts';
import type { Reply } from '../../api.ts';
import { formatOfChange, type GroupChange } from '../../settings/group-settings.ts';
import { changeOf } from '../../settings/groups.ts';
import type { ReplicatedState } from '../../state.ts';
import type { ReadProcessor } from '../reads.ts';
import { isExtendedRule } from '../../../model/identity/access.ts';

/** The checksums of the tables that a broker group syncs with the others. */
export interface RecordSumsOfGroup {
  readonly users: Buffer;
  readonly groups: Buffer;
  readonly brokerGroups: Buffer;
  /** Absent if the broker group cannot store prefix quotas. */
  readonly quotas?: Buffer;
}
export interface RecordQuery extends RecordSumsOfGroup {
  /** The index of the first hash bucket to compare. Each table is split into `partCount` hash buckets, called parts. */
  readonly part: number;
  /** Whether the requester's broker group can store `mqtt` rules. @default false */
  readonly hasMqttRules?: boolean;
  /** Whether the requester's broker group can store the settings and modes of data format 7. @default false */
  readonly hasExtendedSettings?: boolean;
  /** Whether the requester's broker group can store a decommission's policy. @default false */
  readonly hasStoredPolicies?: boolean;
}
/** The response to a comparison of settings between two broker groups. It holds the records that the requester may lack. */
export interface RecordResponse {
  readonly users: readonly AccessChange[];
  readonly groups: readonly GroupChange[];
  readonly brokerGroups: readonly BrokerGroupRecord[];
  /** Absent if there are none, which is always the case for a requester that cannot store them. */
  readonly quotas?: readonly QuotaRecord[] | undefined;
  /** The index of the table part (hash bucket) at which the next request should start, or undefined if the comparison is complete. */
  readonly nextPart: number | undefined;
}

/**
 * How long a new leader holds back requests while it compares its users and settings with those of the other broker groups. After
 * this time it serves its own records, so that an isolated broker group stays available.
 */
const comparisonMs = 2000;
/** The approximate size limit of a response to a settings comparison. A response may exceed it to finish the current hash bucket. */
const responseBytes = 1024 * 1024;
/** The approximate size of the record of one consumer group, broker group or prefix quota. */
const settingsBytes = 100;

/** The part of `LeaderContext` that settings sync uses. */
interface SettingsSyncContext {
  readonly state: ReplicatedState;
  readonly groupName: string;
  readonly format: () => number;
  readonly clock: () => number;
  readonly reads: ReadProcessor;
}

/**
 * Implements one leader's side of settings sync, which keeps users and consumer group settings equal in all broker groups. The
 * class assigns versions to the changes that this leader accepts, and returns the records that other broker groups lack. A broker
 * group can miss changes while it has no leader. A new leader therefore holds back reads and changes until it has compared its
 * records with those of the other broker groups.
 */
export class SettingsSync {
  readonly #context: SettingsSyncContext;
  /**
   * The requests that a new leader holds back while it compares its settings with the other broker groups. Undefined if no
   * comparison is running. The array needs no size limit, because gateways limit the number of requests.
   */
  #waiting: (() => void)[] | undefined;
  #waitsUntilMs = 0;
  #lastVersionMs = 0;

  constructor(context: SettingsSyncContext) {
    this.#context = context;
  }

  /** Whether settings sync is off because the broker group uses a data format older than 3, which has no record versions. */
  get isOff(): boolean {
    return this.#context.format() < dataFormats.spread;
  }

  /** Whether the broker group's data format can store access rules for the resource `mqtt`. */
  get hasMqttRules(): boolean {
    return this.#context.format() >= dataFormats.sessions;
  }

  get hasDevices(): boolean {
    return this.#context.format() >= dataFormats.devices;
  }

  /** Whether the broker group has the `groupLifecycle`, `readOnlyGroups` and `identity` formats, which share one flag on the wire. */
  get hasExtendedSettings(): boolean {
    return this.#context.format() >= dataFormats.extendedSettings;
  }

  get hasStoredPolicies(): boolean {
    return this.#context.format() >= dataFormats.storedMoves;
  }

  /**
   * Whether the leader is still comparing its settings with the other broker groups, in which case its records may be stale or
   * missing.
   */
  get isComparing(): boolean {
    return this.#waiting !== undefined;
  }

  /** Starts to hold back requests for users and settings, until the caller invokes `endComparison` or the comparison times out. */
  beginComparison(): void {
    this.#waiting ??= [];
    this.#waitsUntilMs = this.#context.clock() + comparisonMs;
  }

  endComparison(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const run of waiting) run();
  }

  whenCompared(run: () => void): void {
    if (this.#waiting === undefined) run();
    else this.#waiting.push(run);
  }

  /**
   * Performs a linearizable read once the new leader has finished comparing its settings with the other broker groups. Use this
   * method instead of `ReadProcessor.read` to read users and consumer groups.
   */
  read<T>(reply: Reply<T>, query: () => Outcome<T>): void {
    this.whenCompared(() => this.#context.reads.read(reply, query));
  }

  tick(): void {
    if (this.#waiting !== undefined && this.#context.clock() >= this.#waitsUntilMs) this.endComparison();
  }

  /** Releases the waiting requests. Their processors refuse them because the session is closed. */
  resign(): void {
    this.endComparison();
  }

  /**
   * Returns `{ stamp }`, where `stamp` is the version for a change that is about to be proposed. Returns an empty object while
   * settings sync is off.
   * @param knownMs the newest version timestamp in the record that is being changed; the new version is always later
   */
  stamp(nowMs: number, knownMs: number): { readonly stamp?: RecordVersion } {
    return this.isOff ? {} : { stamp: this.newVersion(nowMs, knownMs) };
  }

  newVersion(nowMs: number, knownMs: number): RecordVersion {
    const storeMs = nowMs - this.#context.state.timeline.offsetMs;
    this.#lastVersionMs = Math.max(storeMs, knownMs + 1, this.#lastVersionMs + 1);
    return { ms: this.#lastVersionMs, brokerGroup: this.#context.groupName };
  }

  get sums(): RecordSumsOfGroup {
    const { access, groups, brokerGroups, prefixQuotas } = this.#context.state;
    const hasQuotas = this.#context.format() >= dataFormats.prefixQuotas;
    return {
      users: Buffer.from(access.records.sums),
      groups: Buffer.from(groups.records.sums),
      brokerGroups: Buffer.from(brokerGroups.records.sums),
      ...(hasQuotas && { quotas: Buffer.from(prefixQuotas.records.sums) }),
    };
  }

  /**
   * Compares another broker group's checksums with the local ones, and replies with the local records of every hash bucket that
   * differs. The method does not wait for this leader's own comparison to finish, because two new leaders would then wait for
   * each other.
   */
  compare(request: RecordQuery, reply: Reply<RecordResponse>): void {
    this.#context.reads.read(reply, (): Outcome<RecordResponse> => {
      const { access, groups, brokerGroups } = this.#context.state;
      const [users, settings, others]: [AccessChange[], GroupChange[], BrokerGroupRecord[]] = [[], [], []];
      const quotas: QuotaRecord[] = [];
      let { part } = request;
      for (let bytes = 0; part < partCount && bytes < responseBytes; part++) {
        for (const record of access.records.differing(part, request.users)) {
          const user = adoptionOf(recordFor(request, record));
          users.push(user);
          bytes += user.record.length;
        }
        for (const group of groups.records.differing(part, request.groups)) {
          const change = changeOf(group);
          // A copy without these settings would have the same version, and could later replace the complete record.
          if (formatOfChange(change) <= groupFormatOf(request)) settings.push(change);
          bytes += settingsBytes;
        }
        for (const group of brokerGroups.records.differing(part, request.brokerGroups)) {
          others.push(...brokerGroupFor(request, group));
          bytes += settingsBytes;
        }
        for (const quota of this.#differingQuotas(part, request)) {
          quotas.push(quota);
          bytes += settingsBytes;
        }
      }
      return done({
        users,
        groups: settings,
        brokerGroups: others,
        ...(quotas.length > 0 && { quotas }),
        nextPart: part < partCount ? part : undefined,
      });
    });
  }

  #differingQuotas(part: number, { quotas }: RecordQuery): readonly QuotaRecord[] {
    return quotas === undefined ? [] : this.#context.state.prefixQuotas.records.differing(part, quotas);
  }
}

function brokerGroupFor(
  { hasExtendedSettings, hasStoredPolicies }: RecordQuery,
  record: BrokerGroupRecord,
): readonly BrokerGroupRecord[] {
  if (hasExtendedSettings !== true && record.mode === 'read-only') return [];
  return [hasStoredPolicies === true ? record : withoutPolicy(record)];
}

/**
 * Omits what the requester cannot store, and the `mqtt` rules unless it can enforce all of them. An older release would ignore a deny
 * rule with a wildcard or `${subject}`.
 */
function recordFor({ hasMqttRules, hasExtendedSettings }: RecordQuery, record: UserRecord): UserRecord {
  if (hasExtendedSettings === true) return record;
  const older = withoutIdentityParts(record);
  const isExtended = older.rules.some(({ rule, deleted }) => !deleted && isExtendedRule(rule));
  return hasMqttRules === true && !isExtended ? older : withoutMqttRules(older);
}

/** Returns the newest data format whose consumer group settings the calling leader can store. */
function groupFormatOf({ hasStoredPolicies, hasExtendedSettings }: RecordQuery): number {
  if (hasStoredPolicies === true) return dataFormats.deliveryLimits;
  return hasExtendedSettings === true ? dataFormats.groupLifecycle : dataFormats.first;
}
