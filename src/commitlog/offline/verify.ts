import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import type { Footer } from '../format/footer.ts';
import { segmentBase } from '../format/geometry.ts';
import { inspectLog, type LogSummary } from './inspect.ts';
import { LogFacts, type LogEnd } from '../read/log-facts.ts';
import type { DataDir } from '../format/paths.ts';
import { SegmentFile, walkSegment } from '../read/scan.ts';
import { clampMark, recoveryVerdict, type RecoveryVerdict } from '../open/recovery-table.ts';

/** A problem that verification found in the data directory, described for an operator. */
interface Problem {
  /** The CommitLog position of the problem, or -1 if the problem is not in a segment file. */
  readonly position: number;
  readonly what: string;
}
interface VerifyReport {
  readonly summary: LogSummary;
  readonly batches: number;
  readonly records: number;
  readonly last: LogEnd;
  /** The CommitLog position at which the valid part of the log ends. */
  readonly position: number;
  readonly problems: readonly Problem[];
  /**
   * How a broker would treat this log at startup. If the verdict is `corrupt`, the broker keeps all data, but cannot become
   * leader until it has fetched the damaged entries from other replicas.
   */
  readonly verdict: RecoveryVerdict;
  /** Whether the log has a problem that a crash cannot explain. A crash can cause only an incomplete write at the end of the log. */
  readonly damaged: boolean;
}

/** Called during verification with the number of segments read so far and the total number of segments. */
type OnProgress = (done: number, of: number) => void;

/**
 * Reads the entire log and verifies checksums, hash chain, positions, order and footers. Does not modify the directory.
 * @param from the position of the first segment to read, whose predecessor must have a footer
 * @throws FlotillaError DATA_CORRUPT if the identity or the floor is unreadable
 */
export function verifyLog(
  home: DataDir,
  onProgress?: OnProgress,
  visit: (batch: BatchInfo) => void = () => undefined,
  from = 0,
): VerifyReport {
  const walk = walkLog(home, visit, onProgress, from);
  const { summary, last, commitSeen } = walk;
  const mark =
    summary.flushMark === undefined || summary.hardState === undefined
      ? undefined
      : clampMark(summary.flushMark, summary.hardState);
  const ending = walk.endsDamaged ? 'damaged' : 'clean';
  const verdict = recoveryVerdict({ ending, last: last.index, mark, commitSeen });
  const problems = [...walk.problems];
  if (verdict === 'corrupt' && mark !== undefined && mark > last.index)
    problems.push({ position: walk.position, what: `entries up to ${mark} were flushed` });
  const { endsDamaged: _ends, ...report } = walk;
  return { ...report, problems, verdict, damaged: verdict === 'corrupt' || !isOnlyTorn(problems, verdict) };
}

/** Whether a crash explains all problems. The only problem that a crash can cause is a torn write at the end of the log. */
function isOnlyTorn(problems: readonly Problem[], verdict: RecoveryVerdict): boolean {
  return problems.length === (verdict === 'torn' ? 1 : 0);
}

interface Walked extends Omit<VerifyReport, 'verdict' | 'damaged'> {
  readonly commitSeen: number;
  /** True if non-zero bytes follow the last valid batch, or if a segment is missing. */
  readonly endsDamaged: boolean;
}

/** Calls `visit` for each valid batch of a data directory, in order. Returns where the valid log ends and any problems found. */
export function walkLog(
  home: DataDir,
  visit: (batch: BatchInfo) => void,
  onProgress: OnProgress = () => undefined,
  from = 0,
): Walked {
  const summary = inspectLog(home);
  const { segmentBytes } = summary.identity;
  if (summary.floor === undefined)
    throw new FlotillaError('DATA_CORRUPT', `both copies of the floor in ${home.dir} are damaged`);
  const problems: Problem[] = stateProblems(summary);
  const segments = summary.segments.filter(({ base }) => base >= from);
  let last = endBefore(summary, from) ?? new LogFacts(summary.floor, segmentBytes).last;
  let position = last.end;
  let [batches, records, commitSeen] = [0, 0, 0];
  let damaged = false;
  for (const [i, { base, footer }] of segments.entries()) {
    onProgress(i, segments.length);
    const hasNext = i + 1 < segments.length;
    if (base > segmentBase(position, segmentBytes) + segmentBytes) {
      problems.push({ position: base, what: 'the preceding segment is missing' });
      damaged = true;
      break;
    }
    using file = new SegmentFile(home, base);
    const walked = walkSegment(file, last, { segmentBytes, bodies: true }, (batch) => {
      batches += 1;
      records += batch.recordCount;
      visit(batch);
    });
    ({ last, position } = walked);
    commitSeen = Math.max(commitSeen, walked.commitSeen);
    const what =
      walked.damage ?? junkAfter(file, position, { segmentBytes, sealed: hasNext || footer !== undefined });
    damaged = what !== undefined;
    if (what !== undefined) problems.push({ position, what: `entry ${last.index + 1}: ${what}` });
    if (damaged) break;
    if (!footerFits(footer, last, hasNext))
      problems.push({
        position: file.footerStart(segmentBytes),
        what: 'the footer does not match the batches of its segment',
      });
  }
  return { summary, batches, records, last, position, problems, commitSeen, endsDamaged: damaged };
}

function endBefore({ segments }: LogSummary, position: number): LogEnd | undefined {
  const footer = segments.findLast(({ base }) => base < position)?.footer;
  return footer && { index: footer.lastIndex, term: footer.lastTerm, end: footer.end, chain: footer.chain };
}

function junkAfter(
  file: SegmentFile,
  position: number,
  segment: { segmentBytes: number; sealed: boolean },
): string | undefined {
  const end = !segment.sealed ? file.base + segment.segmentBytes : file.footerStart(segment.segmentBytes);
  const junk = file.firstNonZero(position, end);
  return junk < 0 ? undefined : `unexpected bytes at ${junk} after the last batch`;
}

function stateProblems(summary: LogSummary): Problem[] {
  const problems: Problem[] = [];
  for (const [name, copies] of Object.entries(summary.readableCopies))
    if (copies === 0) problems.push({ position: -1, what: `neither copy of ${name} is readable` });
  return problems;
}

/** Whether the footer matches the segment's last batch. Only the last segment may have no footer. */
function footerFits(footer: Footer | undefined, last: LogEnd, hasNext: boolean): boolean {
  if (footer === undefined) return !hasNext;
  return footer.lastIndex === last.index && footer.chain.equals(last.chain);
}
