import { performance } from 'node:perf_hooks';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import {
  deadLetterLimits,
  parsePosition,
  positionOf,
  type DeadLetterQueue,
} from '../../model/dead-letters.ts';
import { MessageFields } from '../../model/message/decode-message.ts';
import { storedMessage } from '../../model/message/stored-message.ts';
import { deadLetterKey } from '../../model/resource-key.ts';
import { sleep } from '../../net/aborts.ts';
import type { AdminClient } from './admin-client.ts';
import { foundMessage } from './message-search.ts';
import type { DeadLetter, DeadLetters, ReadDeadLetters, RedriveOne } from './types/dead-letters.ts';
import type { AdminRequest } from '../../proto/admin-codec.ts';
import { audienceWarning } from './redrive.ts';

type Client = Pick<AdminClient, 'call' | 'listDeadLetters'>;

/** A page ends early once its dead letters have this many bytes, which bounds the client's memory. */
const resultBytesMax = 16 * 1024 * 1024;
const busyPauseMs = 50;
const unconfirmedAudience =
  'the dead letter was redriven, but the response was lost; if the cluster does not use data format 8 yet, every consumer group receives the message';

/**
 * Reads one page of a consumer group's pending dead letters. Each broker group has its own dead-letter queue, so the function
 * merges the queues by time.
 * @throws FlotillaError GROUP_NOT_FOUND, UNSUPPORTED if a leader runs an older release
 */
export async function readDeadLetters(client: Client, request: ReadDeadLetters): Promise<DeadLetters> {
  const { group, order = 'newest', max = deadLetterLimits.defaultDeadLetters, after = '' } = request;
  const missing: string[] = [];
  const all = await client.listDeadLetters((names) => void missing.push(...names));
  const queues = all.filter((queue) => queue.group === group);
  // A mistyped name must not look like a consumer group without dead letters.
  if (queues.length === 0 && missing.length === 0)
    await client.call('DescribeGroup', { group, partial: true });
  const passed = new Map(after === '' ? [] : after.split(',').map(cursorEntry));
  const isNewestFirst = order === 'newest';
  const cursors = queues
    .filter(({ left }) => left > 0)
    .map((queue) => new QueueCursor(client, queue, { isNewestFirst, passed }));
  const letters = await merged(cursors, { max, isNewestFirst });
  const positions = [...passed].map(([queue, offset]) => `${queue}:${offset}`);
  return {
    letters,
    total: queues.reduce((sum, { left }) => sum + left, 0),
    next: cursors.some(({ hasMore }) => hasMore) ? positions.join(',') : undefined,
    missing,
  };
}

/** Parses one entry of a page cursor, which lists the position of the last returned dead letter of each queue. */
function cursorEntry(text: string): readonly [queue: string, offset: number] {
  const position = parsePosition(text);
  if (position === undefined)
    throw new FlotillaError('INVALID_ARGUMENT', 'the cursor is invalid; use the one from the previous page');
  return [`${position.brokerGroup}:${position.queueId}`, position.offset];
}

async function merged(
  cursors: readonly QueueCursor[],
  { max, isNewestFirst }: { readonly max: number; readonly isNewestFirst: boolean },
): Promise<DeadLetter[]> {
  const letters: DeadLetter[] = [];
  const direction = isNewestFirst ? -1 : 1;
  for (let bytes = 0; letters.length < max && bytes < resultBytesMax;) {
    await Promise.all(cursors.map((cursor) => cursor.fill(max - letters.length)));
    const [first] = cursors
      .filter(({ hasMore }) => hasMore)
      .toSorted((a, b) => direction * (a.nextAtMs - b.nextAtMs));
    const letter = first?.take();
    if (letter === undefined) break;
    letters.push(letter);
    bytes += letter.body.length;
  }
  return letters;
}

interface CursorOptions {
  readonly isNewestFirst: boolean;
  /** The offset of the last returned dead letter of each queue. The cursor updates its own entry. */
  readonly passed: Map<string, number>;
}

/** Reads the pending dead letters of one queue, one response at a time. */
class QueueCursor {
  readonly #client: Client;
  readonly #queue: DeadLetterQueue;
  readonly #options: CursorOptions;
  readonly #name: string;
  #records: Buffer[] = [];
  #isExhausted = false;

  constructor(client: Client, queue: DeadLetterQueue, options: CursorOptions) {
    this.#client = client;
    this.#queue = queue;
    this.#options = options;
    this.#name = `${queue.brokerGroup}:${queue.queueId}`;
  }

  get hasMore(): boolean {
    return this.#records.length > 0 || !this.#isExhausted;
  }

  /** The time at which the next dead letter was stored. Call `fill` first. */
  get nextAtMs(): number {
    const [record] = this.#records;
    return record === undefined ? 0 : storedMessage(record).storeTimestamp;
  }

  /** Fetches up to `max` dead letters, unless some are left from the previous response. */
  async fill(max: number): Promise<void> {
    if (this.#records.length > 0 || this.#isExhausted) return;
    const { topic, brokerGroup, queueId, from, end } = this.#queue;
    const { isNewestFirst, passed } = this.#options;
    const last = passed.get(this.#name);
    const range = isNewestFirst
      ? { from, until: last ?? end }
      : { from: last === undefined ? from : last + 1, until: end };
    const request = {
      topic,
      brokerGroup,
      queueId,
      ...range,
      max,
      isNewestFirst,
    } satisfies AdminRequest<'ReadDeadLetters'>;
    const { records, hasMore } = await this.#client.call('ReadDeadLetters', request).catch(explained);
    this.#records = [...records];
    this.#isExhausted = !hasMore;
  }

  take(): DeadLetter | undefined {
    const record = this.#records.shift();
    if (record === undefined) return undefined;
    this.#options.passed.set(this.#name, storedMessage(record).queueOffset);
    return deadLetterOf(this.#queue.brokerGroup, record);
  }
}

function deadLetterOf(brokerGroup: string, record: Buffer): DeadLetter {
  const found = foundMessage(brokerGroup, record);
  const { queueId, queueOffset: offset, message } = storedMessage(record);
  const { DLQ_ATTEMPTS: attempts, DLQ_REASON: reason, DLQ_ERROR: error } = found.properties;
  return {
    ...found,
    position: positionOf({ brokerGroup, queueId, offset }),
    originalTopic: new MessageFields(message).deadLetterTopic,
    attempts: attempts === undefined ? undefined : Number(attempts),
    reason,
    error,
  };
}

/**
 * Returns the pending dead letter at a position.
 * @throws FlotillaError MESSAGE_NOT_FOUND
 */
export async function readDeadLetter(client: Client, group: string, position: string): Promise<DeadLetter> {
  const { offset, ...queue } = addressOf(group, position);
  const request = {
    ...queue,
    from: offset,
    until: offset + 1,
    max: 1,
  } satisfies AdminRequest<'ReadDeadLetters'>;
  const [record] = (await client.call('ReadDeadLetters', request).catch(explained)).records;
  if (record !== undefined) return deadLetterOf(queue.brokerGroup, record);
  const text = `consumer group ${group} has no pending dead letter at ${position}; it may have been redriven already`;
  throw new FlotillaError('MESSAGE_NOT_FOUND', text);
}

/**
 * Redrives one dead letter, and returns its `audienceWarning`. Retries while the queue is busy with another redrive or a receive request.
 * @throws FlotillaError MESSAGE_NOT_FOUND if the dead letter is no longer pending, CHANGE_REFUSED if it cannot be redriven
 */
export async function redriveOne(
  client: Client,
  { group, position, to = '', allGroups = false, dryRun = false }: RedriveOne,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
): Promise<string | undefined> {
  const request = {
    ...addressOf(group, position),
    to,
    allGroups,
    dryRun,
  } satisfies AdminRequest<'RedriveOne'>;
  // If a retry no longer finds the dead letter, the attempt whose response was lost has redriven it.
  const proof = { provenBy: 'MESSAGE_NOT_FOUND', value: { isGroupOnly: false } } as const;
  const untilMs = performance.now() + timeoutMs;
  for (;;) {
    try {
      const response = await client.call('RedriveOne', request, proof).catch(explained);
      const warning = audienceWarning(request, response.isGroupOnly);
      return warning !== undefined && response === proof.value ? unconfirmedAudience : warning;
    } catch (error) {
      if (!FlotillaError.is(error, 'OVERLOADED') || performance.now() > untilMs) throw error;
    }
    await sleep(busyPauseMs, signal);
  }
}

function addressOf(
  group: string,
  position: string,
): NonNullable<ReturnType<typeof parsePosition>> & { readonly topic: string } {
  const parsed = parsePosition(position);
  if (parsed !== undefined) return { ...parsed, topic: deadLetterKey(group) };
  const text = `"${position}" is not the position of a dead letter; expected BROKER_GROUP:QUEUE:OFFSET, such as g0:0:17`;
  throw new FlotillaError('INVALID_ARGUMENT', text);
}

function explained(error: unknown): never {
  if (FlotillaError.is(error, 'MESSAGE_NOT_FOUND'))
    throw new FlotillaError(error.code, error.message, {
      cause: error,
      next: 'list the pending dead letters with `flotilla dlq show GROUP`',
    });
  if (!FlotillaError.is(error, 'UNSUPPORTED')) throw error;
  const text = 'a broker runs an older release, which cannot list or redrive single dead letters; upgrade it';
  throw new FlotillaError('UNSUPPORTED', text, { cause: error });
}
