import { batchMagic } from '../../../../src/commitlog/format/layout.ts';
import { paths } from '../../../../src/commitlog/format/paths.ts';
import { hardStateSlots, readSlots } from '../../../../src/commitlog/format/slots.ts';
import { decodeHardState } from '../../../../src/commitlog/format/state-files.ts';
import type { Message } from '../../../../src/raft/core/types.ts';
import { durableView } from '../../platform/sim-disk.ts';
import { pageBytes, type SimFile } from '../../platform/sim-file.ts';
import type { SimNode } from '../../world/node.ts';
import type { FaultContext } from '../context.ts';
import { beforeMessage, electionTimeouts, isolate, pollMs, when, withRoles } from './steps.ts';

/** A sync duration that is long enough for several batches to queue up for the next sync. */
const slowSyncMs = 400;
const magic = Buffer.alloc(4);
magic.writeUInt32LE(batchMagic);

interface Page {
  readonly file: SimFile;
  readonly position: number;
}

/** Simulates a power loss in which the disk has written every unsynced page of a segment except the first. */
export function holeInTail(context: FaultContext): void {
  withRoles(context, ({ follower }) => {
    follower.stallMs = slowSyncMs;
    context.later(slowSyncMs, function injectAndHeal() {
      const page = firstOfUnsyncedBatches(follower);
      if (page === undefined) return context.later(slowSyncMs, injectAndHeal);
      const { file, position } = page;
      context.cluster.effect('holeInTail');
      follower.crash();
      file.write(file.read(position, pageBytes, true), position);
      file.sync();
      follower.losePower();
      follower.stallMs = 0;
    });
  });
}

/** Returns the first unsynced page of a segment, if a batch begins in a later page. */
function firstOfUnsyncedBatches({ platter, segmentsDir }: SimNode): Page | undefined {
  for (const [path, file] of platter.names.files()) {
    if (!file.dirty || !path.startsWith(segmentsDir) || !/\/\d+$/.test(path)) continue;
    let position = 0;
    while (position < file.size && isSynced({ file, position })) position += pageBytes;
    if (file.read(position + pageBytes, file.size).includes(magic)) return { file, position };
  }
  return undefined;
}

function isSynced({ file, position }: Page): boolean {
  return file.read(position, pageBytes).equals(file.read(position, pageBytes, true));
}

/**
 * The isolated leader appends a configuration and the messages of its clients. The crash comes after the truncation and before
 * the next flush mark, so the mark on the disk covers entries that are gone (S12).
 */
export function crashInTruncation(context: FaultContext): void {
  const { cluster } = context;
  withRoles(context, ({ leader, follower }) => {
    leader.run(() => drain(leader, follower));
    depose(context, leader, () => {
      const before = truncations(leader);
      leader.stallMs = 2 * pollMs;
      when(
        context,
        () => truncations(leader) > before,
        () => {
          cluster.effect('crashInTruncation');
          leader.crash();
          leader.stallMs = 0;
        },
      );
    });
  });
}

export function truncationAtRoll(context: FaultContext): void {
  const { cluster } = context;
  const segmentOf = ({ replica, options }: SimNode): number =>
    Math.floor((replica?.log.stats.endPosition ?? 0) / options.segmentBytes);
  withRoles(context, ({ leader }) => {
    const segment = segmentOf(leader);
    beforeMessage(
      cluster,
      'append',
      ({ from }) => segmentOf(cluster.node(from)) > segment,
      ({ from }) => depose(context, cluster.node(from), () => cluster.effect('truncationAtRoll')),
    );
  });
}

export function truncationInSync(context: FaultContext): void {
  withRoles(context, ({ leader, follower }) => {
    leader.stallMs = electionTimeouts * leader.options.electionTimeoutMs;
    leader.run(() => drain(leader, follower));
    depose(context, leader, () => {
      context.cluster.effect('truncationInSync');
      leader.stallMs = 0;
    });
  });
}

/** Slows a candidate's disk so that its own vote becomes durable only after the election is over (R4). */
export function slowCandidate(context: FaultContext): void {
  const { cluster, later } = context;
  const isGranted = (message: Message): boolean => message.kind === 'preVoteResp' && message.granted;
  withRoles(context, ({ leader }) => {
    beforeMessage(cluster, 'preVoteResp', isGranted, ({ to }) => {
      const candidate = cluster.node(to);
      cluster.effect('slowCandidate');
      candidate.stallMs = electionTimeouts * candidate.options.electionTimeoutMs;
      later(candidate.stallMs, () => {
        candidate.stallMs = 0;
      });
      // The others must not learn the candidate's term, or they would elect a leader in a later one.
      later(pollMs, () => depose(context, candidate, () => undefined));
    });
    leader.crash();
    leader.start();
  });
}

/** Isolates a leader or candidate until the others have elected a new leader, then calls `act`. */
function depose(context: FaultContext, leader: SimNode, act: () => void): void {
  const { cluster } = context;
  const isReplaced = (): boolean => cluster.leader !== undefined && cluster.leader !== leader;
  isolate(cluster, leader);
  when(context, isReplaced, () => {
    cluster.network.heal();
    act();
  });
}

/** Makes the leader append a configuration entry that is harmless if it is eventually committed. */
function drain({ admin, clockMs }: SimNode, { id }: SimNode): void {
  void admin?.setMode(id, 'drained', { deadlineMs: clockMs, signal: new AbortController().signal });
}

/** Returns how many times the log on this disk was truncated. */
function truncations({ platter, dataDir }: SimNode): number {
  const path = paths.hardState(dataDir);
  if (platter.names.getDurable(path) === undefined) return 0;
  const [slot] = readSlots(durableView(platter), path, hardStateSlots);
  return slot === undefined ? 0 : decodeHardState(slot.payload).truncEpoch;
}
