import { count, several } from '../../shared/table.ts';
import type { Ledger } from './ledger.ts';

/** The output of `flotilla demo --json`. Times are in milliseconds. */
export interface Verdict {
  readonly result: 'pass' | 'fail';
  readonly version: string;
  readonly seed: number;
  /** Number of brokers per broker group. */
  readonly brokers: number;
  /** Number of broker groups. */
  readonly groups: number;
  readonly ratePerSecond: number;
  readonly sent: number;
  readonly acknowledged: number;
  /** The number of sends for which the client reported an error. */
  readonly failedSends: number;
  readonly consumed: number;
  /** The number of messages that the broker acknowledged but no consumer received. Must be 0. */
  readonly lost: number;
  /** The number of messages that a consumer received but the demo never sent. Must be 0. */
  readonly phantom: number;
  /** The number of duplicate deliveries. Duplicates do not fail the run, because delivery is at least once. */
  readonly duplicated: number;
  readonly sendLatencyMs: { readonly p50: number; readonly p99: number; readonly max: number };
  readonly failover: Failover;
  readonly durationMs: number;
}

export interface Failover {
  readonly killed: string;
  readonly elected: string;
  readonly term: number;
  /** The time from killing the old leader until another broker first reports that it is the leader. */
  readonly electionMs: number;
  /**
   * The time from killing the leader until a broker first acknowledges a message sent after the kill. Null if writes did not
   * resume.
   */
  readonly writePauseMs: number | null;
  /** The time from restarting the killed broker until that broker is ready. */
  readonly rejoinMs: number;
  readonly entriesCaughtUp: number;
}

interface RunFacts {
  readonly version: string;
  readonly seed: number;
  /** Number of brokers per broker group. */
  readonly brokers: number;
  /** Number of broker groups. */
  readonly groups: number;
  readonly ratePerSecond: number;
  readonly failover: Failover;
  readonly durationMs: number;
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}

/**
 * Computes the demo's verdict. A run passes if the consumers received every acknowledged message, they received no message that
 * was never sent, and writes resumed after the leader was killed.
 */
export function judge(ledger: Ledger, facts: RunFacts): Verdict {
  const lost = ledger.lost().length;
  const good =
    lost === 0 && ledger.phantom === 0 && ledger.acknowledged > 0 && facts.failover.writePauseMs !== null;
  return {
    result: good ? 'pass' : 'fail',
    ...facts,
    sent: ledger.sent,
    acknowledged: ledger.acknowledged,
    failedSends: ledger.failed,
    consumed: ledger.consumed,
    lost,
    phantom: ledger.phantom,
    duplicated: ledger.duplicated,
    sendLatencyMs: {
      p50: rounded(ledger.latency(0.5)),
      p99: rounded(ledger.latency(0.99)),
      max: rounded(ledger.latency(1)),
    },
  };
}

export function summary(verdict: Verdict): string {
  const { sent, acknowledged, consumed, lost, duplicated } = verdict;
  return [
    `sent ${count(sent)}`,
    `acknowledged ${count(acknowledged)}`,
    `consumed ${count(consumed)}`,
    `lost ${count(lost)}`,
    `duplicated ${count(duplicated)} (at-least-once)`,
  ].join('  ');
}

/** Returns a one-sentence explanation of the result. */
export function sentence(verdict: Verdict): string {
  if (verdict.result === 'pass') return 'no acknowledged message was lost';
  if (verdict.lost > 0)
    return `${several(verdict.lost, 'acknowledged message was', 'acknowledged messages were')} not received`;
  if (verdict.phantom > 0)
    return `${several(verdict.phantom, 'message was', 'messages were')} received but never sent`;
  return 'no message was acknowledged after the kill';
}
