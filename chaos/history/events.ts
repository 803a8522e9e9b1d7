import { z } from 'zod';
import { accountEntry, accountFunctions } from './account-events.ts';
import { recoveryFields, recoveryFunctions } from './recovery-events.ts';
import { tenantFunctions } from './tenant-events.ts';
import { tokenFunctions, tokenUse } from './token-events.ts';

/** `inv` starts an operation. It ends with `ok`, `fail` (certainly no effect) or `info` (unknown, may take effect later). */
const phases = ['inv', 'ok', 'fail', 'info'] as const;

/** The event types of the `aging` workload. */
export const agingFunctions = ['backlog-send', 'backlog-read', 'large-send', 'disk-usage'] as const;

/**
 * The event types:
 * - send: a producer sends messages.
 * - withdraw: a producer recalls delayed messages.
 * - commit, rollback: a producer ends transactions.
 * - group: declares the value kinds that a consumer group's filter matches.
 * - poll, ack, return: a consumer receives messages, acknowledges them, or gives them back.
 * - resume: a classic consumer begins to read a queue at an offset.
 * - send-back, retry, dead-letter: a classic consumer sends a failed message back, or receives it from the retry topic or the
 *   dead-letter topic.
 * - lock, unlock: a classic consumer requests queue locks, or gives them up.
 * - connect, subscribe: an MQTT client opens a connection, or subscribes to a topic filter.
 * - deliver, disconnect, drop: an MQTT client has received a message, has sent DISCONNECT, or has closed its socket without it.
 * - transact: a consumer acknowledges messages and sends others in one transaction. Each output also has its own send.
 * - drain: the harness reads one queue to its end from one replica.
 * - segments: the digest of a replica's CommitLog, and whether its message index matches it.
 * - bounds: the first and next offset of a queue.
 * - progress: the next offset of a consumer group in a queue.
 * - nemesis: a fault.
 * - leader: the first observation of a term or of its leader.
 * - retired: a broker group has left the cluster.
 * - inherited: the queue `k` holds the messages of the queue `r.k[0]`, whose offsets have grown by `r.off[0]`.
 * - outage: a period in which a broker group had no leader has ended.
 * - forgot: a broker group has a new leader, and only the previous leader knew which sends it had redirected.
 * - grow: a FIFO topic may have more queues from now on.
 * - phase: a run phase begins.
 * - held-up: the harness stalled.
 * - pressure: a sample of the contention on the harness's host.
 * - backlog-send, backlog-read: a broker has acknowledged a value for an absent reader, or that reader has received the value.
 * - large-send: a send of a large message has ended.
 * - disk-usage: the size of a broker's segments and queue files.
 * - safe-point, restore, drill, fork: see recovery-events.ts.
 * - tenant-send, tenant-receive, tenant-probe, quota-usage, quota-refusal, quota-recovery, service-call, health, features:
 *   see tenant-events.ts.
 * - token-request, token-feed, token-delivery, key-accepted, provider-back: see token-events.ts.
 * - account-send, account-discard, account-pass, account-seen, account-skip: see account-events.ts.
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
  'resume',
  'send-back',
  'retry',
  'dead-letter',
  'lock',
  'unlock',
  'connect',
  'subscribe',
  'deliver',
  'disconnect',
  'drop',
  'transact',
  'drain',
  'segments',
  'bounds',
  'progress',
  'nemesis',
  'leader',
  'retired',
  'inherited',
  'outage',
  'forgot',
  'grow',
  'phase',
  'held-up',
  'pressure',
  ...agingFunctions,
  ...recoveryFunctions,
  ...tenantFunctions,
  ...tokenFunctions,
  ...accountFunctions,
] as const;

/** The phases of a run, in order. The load ends when `heal` begins. */
export type RunPhase = 'load' | 'heal' | 'drain' | 'end';

const result = z.object({
  /** Queue ids, one per value. -1 means unknown. */
  k: z.array(z.int()).optional(),
  /** Queue offsets, one per value. */
  off: z.array(z.int()).optional(),
  /** For classic clients: physical offsets, one per value. */
  pos: z.array(z.int()).optional(),
  /** The values read or, for an ack, the values that were certainly acknowledged. */
  v: z.array(z.string()).optional(),
  /** First retained queue offset. */
  floor: z.int().optional(),
  /** The next offset that a queue will assign. */
  end: z.int().optional(),
  /** Next offset of a consumer group. */
  next: z.int().optional(),
  /** Number of attempts of a send, or the attempt in which one value was delivered to a handler or sent back. */
  attempts: z.int().optional(),
  /** Length of a CommitLog up to the compared batch, in bytes. */
  bytes: z.int().optional(),
  /** Hex digest of those bytes. */
  digest: z.string().optional(),
  /** For quota-usage: the bytes or topics that the cluster has granted. */
  used: z.int().optional(),
  /** For disk-usage and quota-usage: the highest allowed value of `bytes` or `used`. For service-call: a time limit. */
  limit: z.int().optional(),
  /** The number of message index blocks that match the log. `problems` lists the mismatches. */
  blocks: z.int().optional(),
  problems: z.array(z.string()).optional(),
  /** For topics on several broker groups: the number of sends stored here, and the first value of each misplaced send. */
  slices: z
    .object({
      judged: z.int(),
      strays: z.array(z.string()).readonly(),
      /** The broker group that owned the slice of each misplaced send. */
      owners: z.array(z.string()).readonly().optional(),
    })
    .optional(),
  /** For a fault: whether it took effect. */
  effective: z.boolean().optional(),
  /** For a fault: a description of the measured effect. */
  evidence: z.string().optional(),
  /** For a leader event: the new term. */
  term: z.int().optional(),
  /** Duration of an outage, a harness stall, a pressure sample or a wait for a signing key, in ms. */
  ms: z.number().optional(),
  /** For a pressure sample: the shares of its duration that were lost in waiting for a CPU and for I/O. */
  cpu: z.number().optional(),
  io: z.number().optional(),
  /** For a connect: whether the broker resumed a session. */
  resumed: z.boolean().optional(),
  termBefore: z.int().optional(),
  termAfter: z.int().optional(),
});

const mqtt = z.object({
  /** Identifies the connection. It is also the value of the connection's will. */
  connection: z.string(),
  /** The topic name of a send or delivery, or the topic filter of a subscribe. */
  name: z.string().optional(),
  qos: z.int().optional(),
  retain: z.boolean().optional(),
  /** For a connect: whether the session outlives the connection. */
  persistent: z.boolean().optional(),
  /** For a connect: whether the transport is WebSocket. */
  webSocket: z.boolean().optional(),
  /** For a connect: the Will Delay Interval, in seconds. */
  willDelay: z.number().optional(),
});

const tx = z.object({
  via: z.enum(['amqp', 'sdk']),
  /** `abandon` drops the connection instead of committing. `lost-lease` commits after the inputs' leases have certainly ended. */
  intent: z.enum(['commit', 'rollback', 'abandon', 'lost-lease']),
  outputs: z.array(z.string()),
  /** For a queue with message groups: the consumer, and each input's message group or ''. */
  owner: z.object({ consumer: z.string(), messageGroups: z.array(z.string()) }).optional(),
});

const event = z.object({
  /** Line number, from 0. */
  i: z.int(),
  /** Nanoseconds since the start of the run, on the harness's monotonic clock. */
  t: z.number(),
  /** The process id. A process has at most one open operation, and its id is retired after `info`. */
  p: z.string(),
  ph: z.enum(phases),
  f: z.enum(functions),
  /** The queue of a drain, bounds, progress or resume event. */
  k: z.int().optional(),
  /** Consumer group, MQTT client id, or the protocol of a token probe. */
  g: z.string().optional(),
  /** The broker that served the operation, was hit by the fault, or is the leader. Absent while a term has no leader. */
  node: z.string().optional(),
  /** The broker group that was read, had no leader, or retired. Absent if there is only one group. */
  bg: z.string().optional(),
  /**
   * The input: the values of a send, withdraw, commit, rollback, ack or return, the value of a send-back, retry or dead letter,
   * the client id of a lock or unlock, the kinds that a group receives, or the name of a fault or run phase.
   */
  v: z.array(z.string()).optional(),
  /** For a send, the kind of its values, which determines the groups that receive them. For a fault, its family. */
  kind: z.string().optional(),
  /** The client's workload, if the run combines several. */
  w: z.string().optional(),
  /** Message group of a send. */
  mg: z.string().optional(),
  /** For a send of delayed messages: the delivery time, on the same clock as `t`. */
  due: z.number().optional(),
  /** Set for a send of half messages. */
  half: z.literal(true).optional(),
  /** For a poll: the lease duration, in ns. */
  hidden: z.number().optional(),
  /** Set for the events of MQTT clients. */
  mqtt: mqtt.optional(),
  /** Set for a transact event, whose `v` lists the values that it acknowledges. */
  tx: tx.optional(),
  ...recoveryFields,
  /** Set for the events of a probe that never renews its token. */
  token: tokenUse.optional(),
  /** Set for the events of C60. */
  account: accountEntry.optional(),
  r: result.optional(),
  err: z.string().optional(),
});

/** One line of a history file. */
export type HistoryEvent = z.infer<typeof event>;
export type EventResult = z.infer<typeof result>;
export type EventFunction = HistoryEvent['f'];

/** Reports a malformed history, which is always a bug in the harness and never in the cluster. */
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
