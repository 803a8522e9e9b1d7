import { HistoryError, type HistoryEvent } from '../history/events.ts';
import { groupBy } from '../history/get-or-insert.ts';
import { ackedNeverLost } from './c01-acked-never-lost.ts';
import { lostBelowReader } from './c02-lost-below-a-reader.ts';
import { abortedRead } from './c03-aborted-read.ts';
import { phantom } from './c04-phantom.ts';
import { oneValuePerOffset } from './c05-one-value-per-offset.ts';
import { oneOffsetPerValue } from './c06-one-offset-per-value.ts';
import { gapless } from './c07-gapless.ts';
import { sameOrder } from './c08-same-order.ts';
import { realTimeOrder } from './c09-real-time-order.ts';
import { noSkip } from './c10-no-skip.ts';
import { producerOrder } from './c11-producer-order.ts';
import { noUncommittedRead } from './c12-no-uncommitted-read.ts';
import { endOffset } from './c13-end-offset.ts';
import { tailReachable } from './c14-tail-reachable.ts';
import { consumerProgress } from './c15-consumer-progress.ts';
import { floor } from './c16-floor.ts';
import { unknownResolution } from './c17-unknown-resolution.ts';
import { availability } from './c18-availability.ts';
import { replicaIdentity } from './c19-replica-identity.ts';
import { dedupWindow } from './c20-dedup-window.ts';
import { explainedRedeliveries } from './c21-explained-redeliveries.ts';
import { messageGroupOrder } from './c22-message-group-order.ts';
import { withdrawn } from './c23-withdrawn.ts';
import { dueOnce } from './c24-due-once.ts';
import { wantedOnly } from './c25-wanted-only.ts';
import { transactions } from './c26-transactions.ts';
import { messageIndex } from './c27-message-index.ts';
import { sliceOwner } from './c28-slice-owner.ts';
import { retiredEmpty } from './c29-retired-empty.ts';
import { sessionDelivery } from './c30-session-delivery.ts';
import { exactlyOnce } from './c31-exactly-once.ts';
import { fencedTakeover } from './c32-fenced-takeover.ts';
import { newestRetained } from './c33-newest-retained.ts';
import { wills } from './c34-wills.ts';
import { atomicProcessing } from './c35-atomic-processing.ts';
import { classicAddress } from './c36-classic-address.ts';
import { resumeWithoutGap } from './c37-resume-without-gap.ts';
import { failuresReturn } from './c38-failures-return.ts';
import { exclusiveLocks } from './c39-exclusive-locks.ts';
import { attemptCounts } from './c40-attempt-counts.ts';
import { backlogKept } from './c41-backlog-kept.ts';
import { pointInTime } from './c42-point-in-time.ts';
import { reportedIsKept } from './c43-reported-is-kept.ts';
import { isolatedDrills } from './c45-isolated-drills.ts';
import { tokenExpiry, untestedProtocols } from './c46-token-expiry.ts';
import { consumedAccepted } from './c47-consumed-accepted.ts';
import { diskBounded } from './c48-disk-bounded.ts';
import { ownedGroups } from './c52-owned-groups.ts';
import { bystanders } from './c56-bystanders.ts';
import { truthfulHealth } from './c57-truthful-health.ts';
import { accounted } from './c60-accounted.ts';
import { prefixQuotas } from './c66-prefix-quotas.ts';
import { serviceFailures, serviceResumes } from './c67-service-resumes.ts';
import type { HistoryCheck, CheckLimits, HistoryCheckResult } from './check.ts';
import { factsOf, type Facts } from './facts.ts';
import { overloadDuring, type Period } from './overload.ts';
import { pausesOf } from './pauses.ts';

export const checks: readonly HistoryCheck[] = [
  ackedNeverLost,
  lostBelowReader,
  abortedRead,
  phantom,
  oneValuePerOffset,
  oneOffsetPerValue,
  gapless,
  sameOrder,
  realTimeOrder,
  noSkip,
  producerOrder,
  noUncommittedRead,
  endOffset,
  tailReachable,
  consumerProgress,
  floor,
  unknownResolution,
  availability,
  replicaIdentity,
  dedupWindow,
  explainedRedeliveries,
  messageGroupOrder,
  withdrawn,
  dueOnce,
  wantedOnly,
  transactions,
  messageIndex,
  sliceOwner,
  retiredEmpty,
  sessionDelivery,
  exactlyOnce,
  fencedTakeover,
  newestRetained,
  wills,
  atomicProcessing,
  classicAddress,
  resumeWithoutGap,
  failuresReturn,
  exclusiveLocks,
  attemptCounts,
  backlogKept,
  pointInTime,
  reportedIsKept,
  isolatedDrills,
  tokenExpiry,
  consumedAccepted,
  diskBounded,
  ownedGroups,
  bystanders,
  truthfulHealth,
  accounted,
  prefixQuotas,
  serviceResumes,
];

/** What a run must contain to be valid. */
export interface RunLimits extends CheckLimits {
  /** Minimum number of faults that must take effect. Unless this is 0, every injected kind must also take effect once. */
  readonly minFaults: number;
  /** Kinds of faults whose effect the run cannot measure. @default none */
  readonly unmeasuredFaults?: readonly string[];
  readonly minAcknowledged: number;
  /** Minimum number of replicas that must have been read completely. */
  readonly minReplicas: number;
}

export interface Judgement {
  /** `invalid run` means that the run is inconclusive, because too little happened, the host was overloaded or the history is malformed. */
  readonly verdict: 'valid' | 'violated' | 'invalid run';
  /** The reasons why the run is invalid, and the deadlines that the cluster missed. */
  readonly reasons: readonly string[];
  readonly results: readonly HistoryCheckResult[];
}

/** A wait for the cluster that timed out. */
export interface TimedOutWait extends Period {
  readonly text: string;
}

/** Failures that the history does not record. */
interface Incidents {
  readonly timeouts?: readonly TimedOutWait[];
  /** Failures of the cluster that a slow host cannot cause. */
  readonly delays: readonly string[];
  /** Failures of the harness. */
  readonly defects: readonly string[];
}

/**
 * These checks count messages that consumers had not received by the end of the run. They are inconclusive after a harness
 * failure or a timeout on an overloaded host, which may have left a fault in place or stopped the consumers early.
 */
const needCompleteRun: readonly HistoryCheck[] = [
  lostBelowReader,
  noSkip,
  tailReachable,
  failuresReturn,
  sessionDelivery,
  wills,
  atomicProcessing,
  backlogKept,
  diskBounded,
  bystanders,
  truthfulHealth,
  accounted,
  prefixQuotas,
];
const noIncidents: Incidents = { delays: [], defects: [] };

/** Checks a history. A violation counts even if the run has too few faults or messages to be valid. */
export function judgeHistory(events: readonly HistoryEvent[], limits: RunLimits): Judgement {
  return judgeFacts(factsOf(events), limits);
}

/** Checks a history that is already indexed, which saves time and memory. */
export function judgeFacts(
  facts: Facts | HistoryError,
  limits: RunLimits,
  { delays, defects, timeouts = [] }: Incidents = noIncidents,
): Judgement {
  if (facts instanceof HistoryError) return { verdict: 'invalid run', reasons: [facts.message], results: [] };
  const results = checks.map((check) => ({ id: check.id, title: check.title, ...check.run(facts, limits) }));
  const isComplete = defects.length === 0 && timeouts.length === 0;
  const found = results.filter((result) => result.found > 0).map(({ id }) => id);
  const overloads = [
    ...[...timeouts, ...serviceFailures(facts)].map((period) => overloadDuring(facts, period)),
    ...(defects.length === 0 ? overloadsInLongPauses(facts, limits) : []),
  ];
  const isLate = delays.length > 0 || overloads.includes(undefined);
  const advice = isLate
    ? []
    : overloads
        .slice(0, 1)
        .map(
          (overload) =>
            `the host was overloaded when the cluster missed a time limit: ${overload}; raise --recovery-limit, lower --rate, or use a less busy host`,
        );
  const reasons = [
    ...timeouts.map(({ text }) => text),
    ...delays,
    ...defects,
    ...advice,
    ...coverageGaps(facts, limits),
  ];
  const excused = [availability, serviceResumes, ...(isComplete ? [] : needCompleteRun)];
  const isBroken = found.some((id) => !excused.some((check) => check.id === id));
  if (isBroken || isLate) return { verdict: 'violated', reasons, results };
  return { verdict: reasons.length > 0 ? 'invalid run' : 'valid', reasons, results };
}

/** Returns the overload, if any, during each pause that exceeds C18's limit. */
function overloadsInLongPauses(facts: Facts, { maxUnavailableMs }: RunLimits): (string | undefined)[] {
  const pauses = [undefined, ...facts.workloads].flatMap((workload) => pausesOf(facts, workload));
  return pauses.flatMap((pause) => {
    const excessMs = (pause.to - pause.from) / 1e6 - maxUnavailableMs;
    return excessMs > 0 ? [overloadDuring(facts, pause, excessMs)] : [];
  });
}

function coverageGaps(facts: Facts, limits: RunLimits): string[] {
  const reasons = untestedProtocols(facts.tokens);
  const effective = facts.faults.filter((fault) => fault.effective).length;
  if (effective < limits.minFaults) {
    reasons.push(`only ${effective} of at least ${limits.minFaults} faults took effect`);
  }
  if (limits.minFaults > 0) reasons.push(...faultsWithoutEffect(facts, limits));
  const acknowledged = facts.sends.filter((op) => op.outcome === 'ok').length;
  if (acknowledged < limits.minAcknowledged) {
    reasons.push(`only ${acknowledged} of at least ${limits.minAcknowledged} sends were acknowledged`);
  }
  if (facts.replicas.size < limits.minReplicas) {
    reasons.push(`only ${facts.replicas.size} of ${limits.minReplicas} replicas were drained`);
  }
  return reasons;
}

/** A fault that never ended is not listed, because the failure that interrupted it is already a reason. */
function faultsWithoutEffect({ faults }: Facts, { unmeasuredFaults = [] }: RunLimits): string[] {
  const measured = faults.filter(
    ({ name, endedAt }) => endedAt < Infinity && !unmeasuredFaults.includes(name),
  );
  return [...groupBy(measured, ({ name }) => name)]
    .filter(([, attempts]) => !attempts.some(({ effective }) => effective))
    .map(([name, attempts]) => `${name} never took effect: ${attempts.at(-1)?.evidence ?? 'no evidence'}`);
}
