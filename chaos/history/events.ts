import { z } from 'zod';

/** `inv` opens an operation; `ok`, `fail` (surely no effect) or `info` (unknown, may take effect later) ends it. */
const phases = ['inv', 'ok', 'fail', 'info'] as const;

/**
 * send: messages handed to the cluster; withdraw: messages that wait taken back, as a recall does; commit, rollback:
 * transactions ended; group: what a consumer group wants; poll: it received messages; ack: it acknowledged them; return: it
 * gave them back; drain: one queue read to its end from one replica; segments: digest of a replica's CommitLog, and whether its message index fits it; bounds: first
 * and next offset of a queue; progress: next offset of a consumer group in a queue; nemesis: a fault; leader: a term was seen
 * for the first time, or who leads it; retired: a broker group has left the cluster; outage: a broker group had no leader for some time, which is over;
 * forgot: a broker group has a new leader, and only the previous one knew which sends it had passed on to other groups; grow: a FIFO topic may get more queues from now on; phase: a part of the
 * run begins; held-up: the harness itself could do nothing for some time.
 */
const functions = [
  'send',
  'withdraw',
  'commit',
  'rollback',
  'group',
  'poll',
  'ack',
  'return',
  'drain',
  'segments',
  'bounds',
  'progress',
  'nemesis',
  'leader',
  'retired',
  'outage',
  'forgot',
  'grow',
  'phase',
  'held-up',
] as const;

/** Parts of a run, in order. Load ends where `heal` begins. */
export type RunPhase = 'load' | 'heal' | 'drain' | 'end';

const result = z.object({
  /** Queue ids, one per value; -1: unknown. */
  k: z.array(z.int()).optional(),
  /** Queue offsets, one per value. */
  off: z.array(z.int()).optional(),
  /** Values read; of an ack: those surely acknowledged. */
  v: z.array(z.string()).optional(),
  /** First retained queue offset. */
  floor: z.int().optional(),
  /** Next offset that a queue will give away. */
  end: z.int().optional(),
  /** Next offset of a consumer group. */
  next: z.int().optional(),
  /** Number of attempts of a send, or the attempt that a poll of one value delivered to a handler. */
  attempts: z.int().optional(),
  /** Length of a CommitLog up to the compared batch, in bytes. */
  bytes: z.int().optional(),
  /** Hex digest of those bytes. */
  digest: z.string().optional(),
  /** Of the message index: blocks that fit the log, and what does not fit it. */
  blocks: z.int().optional(),
  problems: z.array(z.string()).optional(),
  /** Of topics that broker groups share: how many sends this one has stored, and the first values of those that it should not have. */
  slices: z
    .object({
      judged: z.int(),
      strays: z.array(z.string()).readonly(),
      /** The broker group that owned the slice of each stray. */
      owners: z.array(z.string()).readonly().optional(),
    })
    .optional(),
  /** Nemesis: the fault took effect (as `evidence` says). */
  effective: z.boolean().optional(),
  /** Nemesis: what was measured of the fault, in words. */
  evidence: z.string().optional(),
  /** Leader: the term that began. */
  term: z.int().optional(),
  /** Length of an outage, or how long the harness could do nothing, ms. */
  ms: z.number().optional(),
  termBefore: z.int().optional(),
  termAfter: z.int().optional(),
});

const event = z.object({
  /** Line number, from 0. */
  i: z.int(),
  /** Nanoseconds of the harness's one monotonic clock, from the start of the run. */
  t: z.number(),
  /** Process: has at most one open operation; retired after `info`. */
  p: z.string(),
  ph: z.enum(phases),
  f: z.enum(functions),
  /** Queue of a drain, of bounds, of progress. */
  k: z.int().optional(),
  /** Consumer group. */
  g: z.string().optional(),
  /** Broker that served the operation, that a fault hit, or that leads; absent while the term has no leader. */
  node: z.string().optional(),
  /** Broker group of a replica that is read, that had no leader, or that has retired; absent: there is only one. */
  bg: z.string().optional(),
  /** Input: the values of a send, withdraw, commit, rollback, ack or return, the kinds that a group wants, the name of a fault or run phase. */
  v: z.array(z.string()).optional(),
  /** Kind of the values of a send: a group receives all values of the kinds that it wants. Family of a fault. */
  kind: z.string().optional(),
  /** Message group of a send. */
  mg: z.string().optional(),
  /** Of a send whose messages wait before they enter their queues: when they may, ns as in `t`. */
  due: z.number().optional(),
  /** Of a send whose messages wait for the outcome of a transaction. */
  half: z.literal(true).optional(),
  /** Of a poll: how long its messages stay hidden, ns. */
  hidden: z.number().optional(),
  r: result.optional(),
  err: z.string().optional(),
});

/** One line of a history file. */
export type HistoryEvent = z.infer<typeof event>;
export type EventResult = z.infer<typeof result>;
export type EventFunction = HistoryEvent['f'];

/** A malformed history: a defect of the harness, never of the cluster. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError';
}

/** Parses one line. @throws HistoryError */
export function parseEvent(line: string): HistoryEvent {
  const parsed = event.safeParse(parseJson(line));
  if (!parsed.success) throw new HistoryError(`malformed event: ${z.prettifyError(parsed.error)}: ${line}`);
  return parsed.data;
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch (error) {
    throw new HistoryError(`not JSON: ${line}`, { cause: error });
  }
}
