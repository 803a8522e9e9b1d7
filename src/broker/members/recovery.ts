import { singleRecordDraft } from '../../commitlog/format/record.ts';
import { done, refused, unknown, type Outcome } from '../../errors/outcome.ts';
import type { CallLimits } from '../../gateway/call-limits.ts';
import type { RecoverOptions, Survivor } from '../../model/members.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { formatOf, isStandby } from '../../raft/core/membership/config-stack.ts';
import {
  contestedEpoch,
  epochOf,
  stepsToOne,
  type RecoveryRefusal,
} from '../../raft/core/membership/recovery.ts';
import type { GroupConfig, Member, NodeId } from '../../raft/core/types.ts';
import type { RaftLog } from '../../raft/driver/raft-log.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import { newHistoryRecord } from '../../store/begin-history.ts';
import { siteOf } from './membership.ts';

const pollMs = 20;

export interface RecoveryDeps {
  readonly node: Pick<RaftNode, 'soft' | 'status' | 'leaderCommit' | 'recover'>;
  readonly transport: Pick<Transport, 'diskOf' | 'reachable'>;
  readonly log: Pick<RaftLog, 'read'>;
  readonly clock: Clock;
  readonly random: Random;
  /** Returns an address at which the member accepts TCP connections, or undefined if it has none. Simulations omit this function. */
  readonly openPortOf?: (member: NodeId) => Promise<string | undefined>;
  /** What the NameServers and the archive show about the broker group (R72). Simulations omit it. */
  readonly lineage?: { readonly takenArchive: string | undefined; recoveryProblem(): string | undefined };
  /** Removes the messages that the queue files have and the local log never received. */
  readonly truncateQueueFiles?: () => Promise<void>;
  readonly self: { readonly id: NodeId; readonly diskId: string; readonly site?: string | undefined };
}

const refusalTexts: Readonly<Record<Exclude<RecoveryRefusal, 'leaderHeard'>, string>> = {
  notMember: 'it is not a member of the broker group',
  outdated: 'the broker group was already recovered without this broker',
  damaged: 'its log is damaged, and only other members can repair it',
  diskFailed: 'its disk failed or does not respond',
};

/** Describes this broker's log, so that the recovery command can choose the broker with the most complete log. */
export async function survivorOf(deps: RecoveryDeps, options: RecoverOptions = {}): Promise<Survivor> {
  const { node, log, self } = deps;
  const { last, lastTerm, durable, config } = node.status();
  const [newest] = await log.read(last, last, 1);
  const voters = config.members.filter(({ role }) => role === 'voter');
  return {
    broker: self.id,
    site: formatOf(config) < dataFormats.sites ? '' : siteOf(self),
    lastIndex: last,
    lastTerm,
    durableIndex: durable,
    announcedIndex: node.leaderCommit,
    newestMs: newest?.storeTimestampMs,
    voters: voters.map((member) => ({ name: member.id, answers: answers(member, deps) })),
    obstacle: recoveryProblem(deps) ?? (await outsideProblem(deps, options)),
    archiveUrl: deps.lineage?.takenArchive ?? '',
  };
}

/**
 * Recovers from a lost majority by removing all other members, so that this broker continues as the only voter (R61). A site
 * failover keeps some members as learners. Refuses while a majority of the voters is reachable, because that majority holds every
 * acknowledged entry.
 */
export async function recoverAlone(
  deps: RecoveryDeps,
  limits: CallLimits,
  options: RecoverOptions = {},
): Promise<Outcome<Survivor>> {
  const { node, self, clock } = deps;
  const earlierProblem = await prepare(deps, options);
  const problem = recoveryProblem(deps) ?? earlierProblem;
  const { config } = node.status();
  const seat = config.members.find(({ id }) => id === self.id);
  if (problem !== undefined || seat === undefined)
    return refused(
      'CHANGE_REFUSED',
      `cannot use "${self.id}" to recover the broker group: ${problem ?? refusalTexts.notMember}`,
    );
  const kept = options.keepSite === true ? keptMembers(config, self) : [];
  const steps = stepsToOne(config, { ...seat, diskId: self.diskId }, dataFormats.newest, kept);
  const refusal = node.recover(
    steps,
    singleRecordDraft(firstRecord(deps), clock.wallMs()),
    skippedEpochs(kept, deps),
  );
  if (refusal !== undefined)
    return refused(
      'CHANGE_REFUSED',
      `cannot use "${self.id}" to recover the broker group: ${textOf(refusal, deps)}`,
    );
  const { configIndex } = node.status();
  while (node.soft.role !== 'leader' || node.status().commit < configIndex) {
    if (limits.signal.aborted || clock.monotonicMs() > limits.deadlineMs)
      return unknown(
        `"${self.id}" is now the only voter but has not become leader yet; see \`flotilla cluster members\``,
      );
    await new Promise<void>((resolve) => clock.after(pollMs, resolve));
  }
  return done(await survivorOf(deps));
}

/** A recovery that does not take the archive over gives up its histories, and only reads them from then on, as a drill does (S76). */
function firstRecord({ random, lineage }: RecoveryDeps): Buffer {
  const takesOver = lineage === undefined || lineage.takenArchive !== undefined;
  return newHistoryRecord(random, takesOver ? undefined : { takesOver, histories: [] });
}

/** An unreachable member may be the survivor of an earlier failover that this broker missed (R67). */
function skippedEpochs(kept: ReturnType<typeof keptMembers>, deps: RecoveryDeps): number {
  if (kept.every((member) => answers(member, deps))) return 0;
  const epoch = epochOf(deps.node.soft.term);
  const rank = kept.filter(({ id }) => id < deps.self.id).length;
  return contestedEpoch(epoch, rank, deps.clock.wallMs()) - epoch - 1;
}

/** Returns the members that stay through a site failover: the others at this broker's site, and the standbys of third sites. */
function keptMembers(config: GroupConfig, self: RecoveryDeps['self']): readonly Member[] {
  const isAtSite = (member: Member): boolean =>
    member.diskId !== undefined && siteOf(member) === siteOf(self);
  return config.members.filter(
    (member) => member.id !== self.id && (isAtSite(member) || isStandby(config, member)),
  );
}

/** Prepares the disk for a recovery, or returns the reason to refuse the recovery. */
async function prepare(deps: RecoveryDeps, options: RecoverOptions): Promise<string | undefined> {
  const outside = await outsideProblem(deps, options);
  const problem = recoveryProblem(deps) ?? outside;
  if (problem === undefined) await deps.truncateQueueFiles?.();
  return problem;
}

/** Returns a reason to refuse the recovery that Raft cannot see. The operator can override each of them. */
async function outsideProblem(deps: RecoveryDeps, options: RecoverOptions): Promise<string | undefined> {
  return (
    (await openPortsProblem(deps, options)) ??
    (options.force === true ? undefined : deps.lineage?.recoveryProblem())
  );
}

function recoveryProblem(deps: RecoveryDeps): string | undefined {
  const { aloneRefusal, config } = deps.node.status();
  if (aloneRefusal !== undefined) return textOf(aloneRefusal, deps);
  const voters = config.members.filter(({ role }) => role === 'voter');
  const reachableVoters = voters.filter((member) => answers(member, deps));
  if (reachableVoters.length <= voters.length / 2) return undefined;
  const names = reachableVoters.map(({ id }) => id).join(', ');
  return `a majority of the voters is reachable (${names}) and can elect a leader without a recovery; if no leader is elected, check their logs`;
}

/**
 * Returns a reason to refuse the recovery if a majority of the voters still accepts TCP connections. Those voters are running,
 * even if Raft cannot reach them because of a problem such as an expired certificate.
 */
async function openPortsProblem(
  deps: RecoveryDeps,
  { ignoreOpenPorts }: RecoverOptions,
): Promise<string | undefined> {
  const { node, transport, self, openPortOf } = deps;
  if (ignoreOpenPorts === true || openPortOf === undefined) return undefined;
  const voters = node.status().config.members.filter(({ role }) => role === 'voter');
  const unlinked = voters.filter(({ id }) => id !== self.id && !transport.reachable(id));
  const ports = await Promise.all(unlinked.map(({ id }) => openPortOf(id)));
  const open = unlinked.flatMap(({ id }, at) => (ports[at] === undefined ? [] : [`"${id}" at ${ports[at]}`]));
  if (open.length + voters.filter((member) => answers(member, deps)).length <= voters.length / 2)
    return undefined;
  return `a majority of the voters still accepts connections (${open.join(', ')}); \`flotilla cluster health\` shows why they cannot elect a leader; if a proxy accepts these connections and the brokers are gone, pass --ignore-open-ports`;
}

function textOf(refusal: RecoveryRefusal, { node }: RecoveryDeps): string {
  if (refusal !== 'leaderHeard') return refusalTexts[refusal];
  const { leader } = node.soft;
  return leader === undefined
    ? 'it has just started or was recently in contact with a leader; try again in a few seconds'
    : `"${leader}" leads the broker group, so there is nothing to recover`;
}

/**
 * Returns whether the member is reachable and still has the disk whose id is recorded in the log. A member with a replacement
 * disk does not count, because that disk holds none of the acknowledged entries.
 */
function answers({ id, diskId }: Member, { self, transport }: RecoveryDeps): boolean {
  if (id === self.id) return true;
  const seen = transport.diskOf(id);
  return transport.reachable(id) && seen !== undefined && (diskId ?? seen) === seen;
}
