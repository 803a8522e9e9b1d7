import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import { archiveGapProblem } from '../../../src/model/backup/archive.ts';
import type { BrokerStatus } from '../../../src/model/brokers.ts';
import { groupBy } from '../../history/get-or-insert.ts';
import { allEnded, waitFor, WaitError } from '../../host/wait.ts';
import type { Deployment } from '../deployment/deployment.ts';
import type { LocalArchive } from '../deployment/local-archive.ts';
import { flotilla } from '../deployment/operator.ts';
import { restoreDrill } from '../deployment/restored-broker.ts';
import { readBatches, segmentPositions } from '../drain/disk-log.ts';
import { settleMs } from '../round.ts';
import { waitForLeader } from './leadership.ts';
import { Probe } from './probe.ts';

/** The default of `archive.interval`, for which an entry may wait before its upload. */
const uploadMs = 1_000;

/** A broker group, with the status of its leader at the start of a check. */
interface Original {
  readonly probe: Probe;
  readonly leader: BrokerStatus;
  /** The hash chain value at `leader.commitIndex`. */
  readonly chain: string;
}

/**
 * Checks that each standby's log is a prefix of its leader's, and reaches the entries that were committed before the call. It
 * ignores stopped brokers that are no longer members, such as those of a lost site.
 */
export async function standbyProblems({ brokers, sites }: Deployment): Promise<readonly string[]> {
  if (sites === undefined) return [];
  return inEachGroup(brokers, 'the standby site', async (original) => {
    const members = await original.probe.members(original.leader);
    const standbys = sites
      .standbysOf(original.leader)
      .filter(({ name, running }) => running || members?.some((member) => member.name === name) !== false);
    await allEnded(
      standbys.map(async ({ name }) => waitUntilCurrent(async () => compareStandby(original, name), 100)),
    );
  });
}

/**
 * Checks that the archive is intact, and that `flotilla backup restore` yields a prefix of each leader's log with the entries that
 * were committed before the call, unless it stops at a gap that arose after the call and that the leader reports.
 */
export async function backupProblems({ brokers, archive }: Deployment): Promise<readonly string[]> {
  if (archive === undefined) return [];
  const restores = await inEachGroup(brokers, 'the backup', async (original) => {
    await sleep(uploadMs);
    await waitUntilCurrent(async () => compareRestore(original, archive), 3 * uploadMs);
  });
  // A restore does not read the messages that have left the log.
  const damage = await problemsOf('the archive', flotilla('backup', 'verify', archive.url));
  return [...restores, ...damage];
}

async function inEachGroup(
  brokers: Deployment['brokers'],
  subject: string,
  check: (original: Original) => Promise<void>,
): Promise<readonly string[]> {
  const checks = [...groupBy(brokers, ({ group = '' }) => group)].map(async ([group, members]) => {
    using probe = new Probe(members);
    const checked = waitForLeader(probe, { timeoutMs: settleMs }).then(async (leader) =>
      check({ probe, leader, chain: await probe.chainAt(leader, leader.commitIndex) }),
    );
    return await problemsOf(`${subject} of ${group}`, checked);
  });
  return (await allEnded(checks)).flat();
}

async function problemsOf(subject: string, check: Promise<unknown>): Promise<readonly string[]> {
  try {
    await check;
    return [];
  } catch (error) {
    if (error instanceof FlotillaError || error instanceof WaitError) return [`${subject}: ${error.message}`];
    throw error;
  }
}

/** Both kinds of copy are asynchronous, so they get time to catch up. @param compare returns the difference, if any */
async function waitUntilCurrent(compare: () => Promise<string | undefined>, everyMs: number): Promise<void> {
  let difference: string | undefined;
  const isCurrent = async (): Promise<boolean> => (difference = await compare()) === undefined;
  await waitFor(() => difference ?? '', isCurrent, { timeoutMs: settleMs, everyMs });
}

async function compareStandby(original: Original, name: string): Promise<string | undefined> {
  const status = await original.probe.status(name);
  if (status === undefined) return `${name} does not respond`;
  const index = Math.min(status.commitIndex, status.durableIndex);
  return compareLog(original, name, index, async (at) =>
    at > status.floorIndex ? original.probe.chainAt(status, at) : undefined,
  );
}

async function compareRestore(original: Original, archive: LocalArchive): Promise<string | undefined> {
  const dataDir = await mkdtemp(join(archive.drillDir, 'latest-'));
  try {
    const { lastIndex } = await restoreDrill(archive, dataDir, ['--group', original.leader.group]);
    const difference = await compareLog(original, 'the restored log', lastIndex, async (at) => {
      // The restore's own entries may have begun a segment, and another one may be prepared.
      const [from = 0] = at === lastIndex ? (await segmentPositions(dataDir)).slice(-3) : [];
      return (await readBatches(dataDir, from)).find(({ index }) => index === at)?.chain;
    });
    if (difference === undefined) await flotilla('log', 'verify', dataDir);
    else if (lastIndex < original.leader.commitIndex) {
      const now = await waitForLeader(original.probe, { timeoutMs: settleMs });
      if (stopsAtLaterGap(lastIndex, original.leader, now)) return undefined;
    }
    return difference;
  } finally {
    await rm(dataDir, { recursive: true, force: true });
  }
}

/**
 * Whether a restore ends at `lastIndex` because of a gap that `cluster health` could not have reported before the check, and
 * reports now. The leader must still have had the next entry at the start of the check, and must have deleted it since.
 */
export function stopsAtLaterGap(
  lastIndex: number,
  before: Pick<BrokerStatus, 'floorIndex'>,
  now: Pick<BrokerStatus, 'floorIndex' | 'problems'>,
): boolean {
  return (
    before.floorIndex <= lastIndex && lastIndex < now.floorIndex && now.problems.includes(archiveGapProblem)
  );
}

/**
 * Compares a copy that ends at `index` with the leader's log.
 * @param readChain returns an entry's hash chain value in the copy, or undefined if the copy has dropped the entry
 */
async function compareLog(
  { probe, leader, chain }: Original,
  copy: string,
  index: number,
  readChain: (index: number) => Promise<string | undefined>,
): Promise<string | undefined> {
  if (index < leader.commitIndex)
    return `${copy} ends at entry ${index}, but ${leader.name} had committed ${leader.commitIndex}`;
  const now = await waitForLeader(probe, { timeoutMs: settleMs });
  if (index <= now.floorIndex) {
    // A small log can drop the copy's last entry during a restore, which leaves only the hash from the start of the check.
    const copied = await readChain(leader.commitIndex);
    if (copied === undefined || copied === chain) return undefined;
    return `${copy} has another history than ${leader.name} at entry ${leader.commitIndex}`;
  }
  const isPrefix = index <= now.commitIndex && (await probe.chainAt(now, index)) === (await readChain(index));
  return isPrefix ? undefined : `${copy} has another history than ${now.name} at entry ${index}`;
}
