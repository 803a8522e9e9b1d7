import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import { userNameProblem } from '../../../model/identity/access.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { sortedUsers } from '../../settings/access.ts';
import { formatOfChange, type AccessChange } from '../../settings/access-codec.ts';
import {
  adoptionOf,
  decodeUserRecord,
  formatOfRecord,
  keyOf,
  newestMs,
  withoutIdentityParts,
  withoutMqttRules,
  type UserRecord,
} from '../../settings/user-record.ts';
import type { AccessSnapshot, Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { commandWork, fixedWork } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import { noFormat, noVersions, notLeader } from '../refusals.ts';

const changeBytes = 1024;

type NewChange = Exclude<AccessChange, { kind: 'adoptUser' }>;

/** Handles changes to users and their access rules. */
export class AccessProcessor {
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /**
   * Applies a change to a user or access rule. The reply holds the resulting user record with its version, which the other broker
   * groups must adopt. Before data format 3, the reply is null, and the other broker groups apply the original change instead.
   */
  change(change: AccessChange, reply: Reply<AccessChange | null>): void {
    if (change.kind === 'adoptUser') this.#adopt(change, this.#context.workQueue.afterSends(reply));
    else this.#context.settingsSync.whenCompared(() => this.#decide(change, reply));
  }

  #decide(change: NewChange, reply: Reply<AccessChange | null>): void {
    const problem = this.#context.closed ? notLeader : this.#problem(change);
    if (problem !== undefined) {
      reply(problem);
      return;
    }
    const { settingsSync, state } = this.#context;
    const { users, records } = state.access;
    const isNewUser = !users.has(change.user) && creates(change);
    const confirm = isNewUser ? reply : this.#context.workQueue.afterSends(reply);
    if (!users.has(change.user) && !creates(change)) {
      settingsSync.read(confirm, () => withoutUser(change));
      return;
    }
    const stamp = (nowMs: number): object => {
      const known = records.get(change.user);
      return settingsSync.stamp(nowMs, known === undefined ? 0 : newestMs(known));
    };
    const work = commandWork({
      bytes: changeBytes,
      encode: (nowMs) => encodeCommand({ kind: 'changeAccess', change: { ...change, ...stamp(nowMs) } }),
      applied: () => {
        // If a deletion of the user was committed first, this change had no effect.
        if (!users.has(change.user) && change.kind !== 'deleteUser') return reply(withoutUser(change));
        const record = records.get(change.user);
        if (record === undefined || settingsSync.isOff) return confirm(done(null));
        return confirm(done(adoptionOf(recordAfter(change, record))));
      },
      failed: reply,
    });
    this.#context.workQueue.submit(this.#context.changeIds.once(reply, work));
  }

  #adopt(change: Extract<AccessChange, { kind: 'adoptUser' }>, reply: Reply<null>): void {
    const { settingsSync, state, workQueue, closed } = this.#context;
    const problem = closed ? notLeader : settingsSync.isOff ? noVersions : undefined;
    if (problem !== undefined) return reply(problem);
    // The applied state already includes this user record. Applied state is committed, so the reply needs no leadership
    // confirmation.
    const user = decodeUserRecord(change.record);
    if (!state.access.records.isChangedBy(user)) return reply(done(null));
    const gap = this.#formatGap(formatOfRecord(user));
    if (gap !== undefined) return reply(gap);
    workQueue.submit(fixedWork([{ kind: 'changeAccess', change }], reply));
  }

  read(knownDigest: string, reply: Reply<AccessSnapshot>): void {
    this.#context.settingsSync.read(reply, () => {
      const { digest, users } = this.#context.state.access;
      return done({ digest, users: digest === knownDigest ? undefined : sortedUsers(users.values()) });
    });
  }

  #formatGap(format: number): Outcome<never> | undefined {
    return this.#context.format() >= format ? undefined : noFormat(this.#context.groupName, format);
  }

  #problem(change: NewChange): Outcome<never> | undefined {
    const { state, limits, quotas } = this.#context;
    const { users } = state.access;
    const fault = userNameProblem(change.user);
    if (fault !== undefined) return refused('INVALID_ARGUMENT', fault);
    const gap = this.#formatGap(formatOfChange(change));
    if (gap !== undefined) return gap;
    const known = users.get(change.user);
    if (known === undefined && creates(change)) return quotas.users.refusal('');
    if (known === undefined || change.kind !== 'setRule') return undefined;
    const others = known.rules.filter((rule) => keyOf(rule) !== keyOf(change.rule));
    if (others.length < limits.maxRulesPerUser) return undefined;
    return refused('LIMIT_EXCEEDED', `user ${change.user} has reached the maximum of ${others.length} rules`);
  }
}

/**
 * Omits the parts of the record that are newer than the change. A broker group of an older release may have joined since the user got
 * them, and must still adopt other changes.
 */
function recordAfter(change: NewChange, record: UserRecord): UserRecord {
  const format = formatOfChange(change);
  if (format >= dataFormats.identity) return record;
  return withoutIdentityParts(format >= dataFormats.sessions ? record : withoutMqttRules(record));
}

function creates(change: NewChange): boolean {
  return change.kind === 'setUser' && change.sealedSecret !== undefined;
}

/** Returns the response to a change for a user that does not exist. */
function withoutUser({ kind, user }: NewChange): Outcome<null> {
  return kind === 'deleteUser' ? done(null) : refused('USER_NOT_FOUND', `user ${user} does not exist`);
}
