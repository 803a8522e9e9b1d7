import { setImmediate } from 'node:timers/promises';
import { inspect } from 'node:util';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import { FlotillaError, topic, type Hooks, type Position } from '../../../src/client/index.ts';
import type { MessageSource, Wanted } from '../../../src/client/reader/source.ts';
import { TopicReader } from '../../../src/client/reader/topic-reader.ts';
import type { ReadPage } from '../../../src/client/wire/consume/read-messages.ts';
import { MessageRun } from '../../../src/client/wire/message-run.ts';
import { encodeMessage, type OutgoingMessage } from '../../../src/model/message/encode-message.ts';
import { PackWriter, type PackedMessage } from '../../../src/model/message/pack/pack-writer.ts';
import { topicQueuesMax } from '../../../src/model/placement.ts';
import { creditBytes, type DeliveredRun } from '../../../src/proto/consume/responses.ts';

/** A topic in memory, which serves its runs in the order in which they were added. */
class StoredTopic implements MessageSource {
  readonly topic = 't';
  readonly signal = new AbortController().signal;
  readonly skipped: string[] = [];
  readonly hooks: Hooks = { failed: ({ messageId }) => void this.skipped.push(messageId) };
  readonly ends = new Map<number, number>();
  readonly #runs: MessageRun[] = [];
  /** The errors for the next requests that overlap another request. */
  readonly failures: FlotillaError[] = [];
  #inFlight = 0;
  inFlightMax = 0;

  pack(queueId: number, messages: readonly PackedMessage[]): this {
    const writer = new PackWriter({ producer: Buffer.alloc(12), firstNumber: 0, bornMs: 5, topic: 't' });
    for (const message of messages) writer.append(message);
    return this.#add({ queueId, pack: writer.finish(), singles: [] });
  }

  single(queueId: number, fields: Omit<OutgoingMessage, 'topic' | 'bornMs'>): this {
    const message = encodeMessage({ topic: 't', bornMs: 7, ...fields });
    return this.#add({
      queueId,
      pack: undefined,
      singles: [{ message, storedMs: 8, bodyMd5: Buffer.alloc(0) }],
    });
  }

  #add(content: Pick<DeliveredRun, 'queueId' | 'pack' | 'singles'>): this {
    const queueOffset = this.ends.get(content.queueId) ?? 0;
    const run = new MessageRun({
      handle: '',
      attempt: 0,
      retryDelayMs: 0,
      maxAttempts: 0,
      queueOffset,
      ...content,
    });
    this.#runs.push(run);
    this.ends.set(content.queueId, queueOffset + run.count);
    return this;
  }

  queuesSince(): ReturnType<MessageSource['queuesSince']> {
    return Promise.resolve([]);
  }

  queues(): ReturnType<MessageSource['queues']> {
    return Promise.resolve(
      [...this.ends].map(([queueId, maxOffset]) => ({ queueId, minOffset: 0, maxOffset })),
    );
  }

  async read({ positions, maxBytes }: Wanted): Promise<ReadPage> {
    const failure = this.#inFlight > 0 ? this.failures.pop() : undefined;
    if (failure !== undefined) throw failure;
    this.inFlightMax = Math.max(this.inFlightMax, (this.#inFlight += 1));
    await setImmediate();
    this.#inFlight -= 1;
    const next = new Map(positions.map(({ queueId, queueOffset }) => [queueId, queueOffset]));
    let bytes = 0;
    const runs = this.#runs.filter(({ run, count }) => {
      if (bytes >= maxBytes || next.get(run.queueId) !== run.queueOffset) return false;
      bytes += creditBytes(run);
      next.set(run.queueId, run.queueOffset + count);
      return true;
    });
    return {
      runs,
      positions: [...next].map(([queueId, queueOffset]) => ({ queueId, queueOffset })),
      queues: 1,
    };
  }

  [Symbol.dispose](): void {
    // Nothing is open.
  }
}

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

const numbered = (length: number): PackedMessage[] => Array.from({ length }, (_, n) => ({ body: String(n) }));

test.serial('batches contain the same messages as a loop over the reader', async (t) => {
  const described = { tag: 'new', keys: ['k'], properties: { a: 'b' }, traceContext: 'trace' };
  const source = new StoredTopic()
    .pack(0, [{ body: 'lone' }, { body: '' }, { body: 'more', ...described }, { body: 'x'.repeat(20_000) }])
    .single(1, { id: 'zipped', body: gzipSync('text'), isCompressed: true, messageGroup: 'g', ...described })
    .single(1, { id: 'damaged', body: 'not gzip', isCompressed: true })
    .single(0, { id: 'urgent', body: 'now', priority: 3 });
  const lazy = (await collect(new TopicReader(source, 't', {}).batches())).flat();
  t.deepEqual(source.skipped, ['damaged']);
  const eager = await collect(new TopicReader(source, 't', {}));
  t.is(lazy.length, 6);
  for (const [at, message] of eager.entries())
    for (const [name, value] of Object.entries(message))
      t.deepEqual(Reflect.get(lazy[at] ?? {}, name), value, name);
  t.is(JSON.stringify(lazy), JSON.stringify(eager));
  t.is(inspect(lazy), inspect(eager));
});

test.serial('a batch counts as read when the next one is requested', async (t) => {
  const source = new StoredTopic().pack(0, numbered(1000)).pack(1, numbered(2000));
  for (const [ending, expected] of [
    ['break', 24],
    ['close', 1048],
  ] as const) {
    let saved: readonly Position[] = [];
    const save = (_: string, positions: readonly Position[]): Promise<void> =>
      Promise.resolve(void (saved = positions));
    const reader = new TopicReader(source, 't', { progress: { load: () => Promise.resolve([]), save } });
    const sizes: number[] = [];
    for await (const { length } of reader.batches()) {
      if (sizes.push(length) === 1) await t.throwsAsync(collect(reader), { code: 'INVALID_ARGUMENT' });
      else if (ending === 'break') break;
      else await reader.close();
    }
    t.deepEqual(sizes, [1024, 1024]);
    t.deepEqual(
      saved.map(({ offset }) => offset),
      [1000, expected],
    );
  }
});

test.serial('batches are never empty, limit decompressed bytes and omit newer messages', async (t) => {
  const source = new StoredTopic();
  const body = gzipSync(Buffer.alloc(2 << 20));
  for (const id of 'abcd') source.single(0, { id, body, isCompressed: true });
  source.single(0, { id: 'damaged', body: 'not gzip', isCompressed: true }).pack(0, numbered(3));
  source.ends.set(0, 5);
  const reader = new TopicReader(source, 't', {});
  const batches = await collect(reader.batches());
  t.deepEqual(
    batches.map((batch) => batch.map(({ id }) => id).join('')),
    ['ab', 'cd'],
  );
  t.like(reader.positions, [{ offset: 5 }]);
});

for (const kind of ['synchronous', 'asynchronous'])
  test.serial(
    `a batch decodes each value once, and only an invalid value throws (${kind} codec)`,
    async (t) => {
      const decode = (body: Buffer): unknown => JSON.parse(body.toString());
      const decodeAsync = async (body: Buffer): Promise<unknown> => decode(await setImmediate(body));
      const codec = kind === 'synchronous' ? { decode } : { decode: () => t.fail(), decodeAsync };
      const source = new StoredTopic().pack(0, [{ body: '{' }, { body: '[1]' }]);
      const reader = new TopicReader(source, topic<string, unknown>('t', { encode: String, ...codec }), {});
      const [invalid, valid] = (await collect(reader.batches())).flat();
      t.throws(() => invalid?.value, { instanceOf: SyntaxError });
      t.is(invalid?.toJSON().offset, 0);
      t.deepEqual(valid?.value, [1]);
      t.is(valid?.value, valid?.toJSON().value);
    },
  );

/** Creates 32 MiB of large packs, which go to the given queues in turn. */
function backlog(queueIds: readonly number[]): StoredTopic {
  const source = new StoredTopic();
  const body = Buffer.alloc(128 << 10);
  for (let n = 0; n < 128; n += 1) source.pack(queueIds[n % queueIds.length] ?? 0, [{ body }, { body }]);
  return source;
}

for (const [title, queueIds, inFlight] of [
  ['uneven queues', [0, 1, 2, 2], 2],
  ['one queue', [0], 1],
  ['two broker groups', [0, topicQueuesMax], 1],
] as const)
  test.serial(`a backlog in ${title} is read once and in order, with ${inFlight} in flight`, async (t) => {
    const source = backlog(queueIds);
    source.failures.push(new FlotillaError('NO_LEADER', 'none'));
    const next = new Map<number, number>();
    for await (const { queueId, offset } of new TopicReader(source, 't', {})) {
      t.is(offset, next.get(queueId) ?? 0);
      next.set(queueId, offset + 1);
    }
    t.deepEqual(next, source.ends);
    t.is(source.inFlightMax, inFlight);
    t.is(source.failures.length, 2 - inFlight);
  });

test.serial('if one of two reads fails, the loop fails and a new loop resumes without a gap', async (t) => {
  const source = backlog([0, 1]);
  source.failures.push(new FlotillaError('FORBIDDEN', 'no'));
  const reader = new TopicReader(source, 't', {});
  const seen: string[] = [];
  const read = async (): Promise<void> => {
    for await (const { queueId, offset } of reader) seen.push(`${queueId}:${offset}`);
  };
  await t.throwsAsync(read, { code: 'FORBIDDEN' });
  await read();
  t.deepEqual([seen.length, new Set(seen).size], [256, 256]);
});
