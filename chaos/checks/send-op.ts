import type { HistoryEvent } from '../history/events.ts';
import { positions, type Position } from './replica-log.ts';

/** One send: its values share one fate. */
export interface SendOp {
  readonly process: string;
  readonly values: readonly string[];
  /** ns */
  readonly invokedAt: number;
  /** ns; Infinity while the outcome is unknown. */
  readonly endedAt: number;
  /** When the client stopped trying, with any outcome, ns. Undefined if the history ends first. */
  readonly returnedAt: number | undefined;
  readonly outcome: 'ok' | 'fail' | 'info';
  /** Places of the values as acknowledged; -1: unknown. */
  readonly at: readonly Position[];
  /** A consumer group with a filter receives the values of some kinds only. */
  readonly kind: string | undefined;
  readonly messageGroup: string | undefined;
  /** When its delayed values may enter their queues, ns; undefined: at once. */
  readonly due: number | undefined;
  /** Each of its values waits for the outcome of a transaction of its own. */
  readonly half: boolean;
  /** Its values do not enter their queues at once. */
  readonly waits: boolean;
  /** Broker that answered. */
  readonly node: string | undefined;
  /** How often it was sent with the same message ids. */
  readonly attempts: number;
  readonly events: readonly number[];
}

/** @param end undefined: the send is still open at the end of the history */
export function sendOf(begin: HistoryEvent, end: HistoryEvent | undefined): SendOp {
  const { p: process, t: invokedAt, v: values = [], kind, mg: messageGroup, due } = begin;
  const half = begin.half === true;
  const outcome = outcomeOf(end);
  // Field by field: objects that are spread together take several times the memory.
  return {
    process,
    values,
    invokedAt,
    endedAt: outcome === 'info' ? Infinity : (end?.t ?? Infinity),
    returnedAt: end?.t,
    outcome,
    at: placesOf(end, values.length),
    kind,
    messageGroup,
    due,
    half,
    waits: half || due !== undefined,
    node: end?.node,
    attempts: end?.r?.attempts ?? 1,
    events: end === undefined ? [begin.i] : [begin.i, end.i],
  };
}

/** A send that is still open at the end has an unknown outcome. */
function outcomeOf(end: HistoryEvent | undefined): SendOp['outcome'] {
  return end === undefined || end.ph === 'inv' ? 'info' : end.ph;
}

function placesOf(end: HistoryEvent | undefined, count: number): Position[] {
  return end?.ph === 'ok' ? positions(end, count) : [];
}
