import type { BrokerConfig } from '../config/types.ts';
import { done, refused, type Outcome } from '../errors/outcome.ts';
import type { LocalReplica } from '../gateway/admin/local-replica.ts';
import type { RecentSends } from '../metrics/recent-sends.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { toIndex } from '../raft/core/types.ts';
import { fetchBytesMax } from '../raft/driver/transport/transport.ts';
import type { CoreStatus } from '../raft/core/status.ts';
import type { Lineage } from './lineage/lineage.ts';
import { outdatedText, type Readiness } from './readiness.ts';
import { readVersion } from '../runtime/version.ts';
import type { Replica } from './replica/replica.ts';
import type { BrokerStatus } from '../model/brokers.ts';
import { diskFullProblem } from '../model/disk-usage.ts';
import type { LogExtent, LogPart } from '../model/backup/log-copy.ts';
import { memoryNotices } from '../model/memory-use.ts';
import { caughtUpNotice } from '../model/rollback.ts';
import { frontProblems } from './front-topics.ts';
import type { ClusterView } from '../model/cluster.ts';
import { filterProblemText } from '../model/filter/group-filters.ts';

const filterProblemsMax = 20;

interface LocalReplicaParts {
  readonly readiness: Readiness;
  readonly recentSends: RecentSends;
  readonly directory: { readonly view: ClusterView };
  readonly lineage: Pick<Lineage, 'problem'>;
  readonly overload: { readonly notices: readonly string[] };
  readonly frontNotices: readonly (() => readonly string[])[];
}

/**
 * Creates the handlers for requests that concern only this broker, such as status queries and backup reads. The handlers do not
 * depend on other broker groups or on the NameServers.
 */
export function localReplica(
  config: BrokerConfig,
  replica: Replica,
  { recentSends, ...parts }: LocalReplicaParts,
): LocalReplica {
  return {
    group: config.group,
    status: () => Promise.resolve({ ...statusOf(config, replica, parts), sendLatency: recentSends.latency }),
    readQueue: (...place) => replica.store.readQueue(...place),
    describeLog: () => describeLog(config, replica),
    relocateArchive: (takesOver) => replica.archiver.relocate(takesOver),
    readLog: (part) => readLog(replica, part),
  };
}

/**
 * Returns the range of the log that a backup must copy. The broker first confirms that it is still the leader, because the log of
 * a deposed leader could lack entries that the new leader has acknowledged.
 */
async function describeLog(
  { clusterName, group, commitLog }: BrokerConfig,
  { node, log, store }: Replica,
): Promise<Outcome<LogExtent>> {
  const leads = await new Promise<boolean>((reply) => {
    node.readIndex((index) => reply(index !== undefined));
  });
  if (!leads) return refused('NOT_LEADER', `this broker is not the leader of broker group "${group}"`);
  return done({
    cluster: clusterName,
    group,
    segmentBytes: commitLog.segmentBytes,
    format: log.identity.format,
    floor: log.floorPayload(),
    endIndex: node.status().commit,
    hasArchive: store.state.archive.historyRows.size > 0,
  });
}

export async function readLog(replica: Replica, part: LogPart): Promise<Buffer> {
  if (part.of === 'state') return replica.fetch({ ...part, kind: 'state', base: part.position });
  const bytes = Math.min(part.bytes, fetchBytesMax);
  if (part.of === 'queues')
    return replica.queueRepair.serve({ query: part.query, bytes }, replica.archiver.evicted);
  const { commit } = replica.node.status();
  const entries = part.index > commit ? [] : await replica.log.read(toIndex(part.index), commit, bytes);
  if (entries.length > 0) return Buffer.concat(entries.map(({ data }) => data));
  throw new FlotillaError(
    'INVALID_ARGUMENT',
    `entry ${part.index} is not committed on this broker, or was deleted`,
  );
}

function leaderProblems({ leader }: Replica): string[] {
  if (leader === undefined) return [];
  return [
    ...leader.consumerGroups.archiveProblems(),
    ...leader.relocationSource.problems(),
    ...leader.quotas.problems(),
    ...leader.filterProblems.all().slice(0, filterProblemsMax).map(filterProblemText),
  ];
}

function leaderNotices({ leader }: Replica): string[] {
  if (leader === undefined) return [];
  return [leader.quotas, leader.prefixQuotas, leader.throttles, leader.barriers].flatMap((each) =>
    each.notices(),
  );
}

function statusOf(
  config: BrokerConfig,
  replica: Replica,
  { readiness, directory, lineage, overload, frontNotices }: Omit<LocalReplicaParts, 'recentSends'>,
): BrokerStatus {
  const { name, group, commitLog } = config;
  const { node, log, seeding, membership } = replica;
  const status = node.status();
  const { role, term, leader, last, durable, commit, floor, faulty } = status;
  return {
    name,
    group,
    role,
    term,
    leader,
    lastIndex: last,
    durableIndex: durable,
    commitIndex: commit,
    appliedIndex: node.applied,
    floorIndex: floor,
    durability: commitLog.durability,
    faulty,
    damagedRanges: log.repair.stats.damaged + replica.queueRepair.gaps.length,
    seeding,
    ready: readiness.failure() === undefined,
    membership,
    problems: [
      ...problemsOf(status),
      ...(lineage.problem === undefined ? [] : [lineage.problem]),
      ...replica.queueRepair.problems,
      ...[replica.scrubber, replica.comparison].flatMap((check) => check?.problems ?? []),
      ...replica.time.problems,
      ...frontProblems(config, directory.view),
      ...replica.archiver.problems,
      ...leaderProblems(replica),
    ],
    notices: [
      ...(status.rollback === 'resolved' ? [`the disk of "${name}" ${caughtUpNotice}`] : []),
      ...leaderNotices(replica),
      ...memoryNotices(replica.memory?.use()),
      ...overload.notices,
      ...frontNotices.flatMap((read) => read()),
    ],
    clockMs: Date.now(),
    storeTimeLeadMs: replica.time.storeTimeLeadMs,
    version: readVersion(),
    startedAtMs: Math.round(performance.timeOrigin),
    archive: replica.archiver.status,
    disk: replica.usage?.report(),
    diskUsedPercent: Math.ceil(replica.diskUsedPercent),
  };
}

/**
 * Lists this broker's problems as messages for the operator. A loss of log entries stays in the list even after the entries have
 * been replicated again, because the disk may lose more.
 */
export function problemsOf(
  status: Pick<CoreStatus, 'outdated' | 'faulty' | 'forgotten' | 'stalled' | 'diskFull'>,
): readonly string[] {
  const { outdated, faulty, forgotten, stalled, diskFull } = status;
  const problems: string[] = outdated ? [outdatedText] : [];
  if (faulty)
    problems.push(
      'its log is damaged, so it cannot become leader until the log is repaired from other brokers',
    );
  if (forgotten !== undefined) {
    const { after, upTo } = forgotten;
    problems.push(
      `its disk lost entries ${after + 1} to ${upTo}, which it had acknowledged; either an older copy of its data was restored or the disk loses synced writes; fix the cause, then restart the broker`,
    );
  }
  if (stalled) problems.push('its disk does not respond');
  if (diskFull !== 'none') problems.push(diskFullProblem);
  return problems;
}
