import test from 'ava';
import { refused, unknown } from '../../src/errors/outcome.ts';
import { laterHandle } from '../../src/proto/consume/method.ts';
import { decodeConsumeRequest, encodeConsumeRequest } from '../../src/proto/consume/requests.ts';
import { decodeConsumeResponse, encodeConsumeResponse } from '../../src/proto/consume/responses.ts';
import { loadService } from '../../src/proto/loader.ts';
import { formatHandle, parseHandle } from '../../src/store/consumers/handle.ts';

const method = loadService('flotilla/v1/consume.proto', 'flotilla.v1.Consume')['Stream'];

const request = {
  open: {
    group: 'billing',
    topic: 'größe',
    tags: 'a || b',
    sql: '',
    leaseMs: 30_000,
    resume: { id: 'x', arrived: [300, 302], epoch: 3 },
  },
  credit: { messages: 300, bytes: 2 ** 33 },
  settlements: [
    { sequence: 1, action: 'acknowledge', handle: '1.g.0.a.1.z', first: 0, count: 1000, durationMs: 0 },
    { sequence: 2, action: 'extend', handle: '1.g.0.a.1.z', first: 7, count: 1, durationMs: 60_000 },
  ],
  stop: true,
} as const;

const md5 = Buffer.alloc(16, 3);
const response = {
  deliveries: [
    {
      handle: '1.g0.0.a.1.z',
      attempt: 2,
      retryDelayMs: 5000,
      maxAttempts: 17,
      queueId: 300,
      queueOffset: 2 ** 40,
      singles: [
        { message: Buffer.from([0x22, 1, 65]), storedMs: 1_790_000_000_123, bodyMd5: md5 },
        { message: Buffer.from([0x22, 0]), storedMs: 1_790_000_000_124, bodyMd5: Buffer.alloc(16, 4) },
      ],
      pack: undefined,
    },
    {
      handle: '1.g0.0.b.1.z',
      attempt: 1,
      retryDelayMs: 1000,
      maxAttempts: 17,
      queueId: 0,
      queueOffset: 0,
      singles: [],
      pack: Buffer.alloc(70_000, 9),
    },
  ],
  settled: [
    { sequence: 4, outcome: { kind: 'done', value: { lost: [3, 2, 900, 1], handles: ['', 'x'] } } },
    { sequence: 5, outcome: refused('RECEIPT_INVALID', 'too late') },
    { sequence: 6, outcome: unknown('no leader') },
  ],
  stopped: true,
  batch: 300,
  leader: 'broker-1.example:8081',
} as const;

test('requests round-trip and match the schema', (t) => {
  const frame = encodeConsumeRequest(request);
  t.deepEqual(decodeConsumeRequest(frame), request);
  t.like(method?.requestDeserialize(frame), {
    open: {
      group: 'billing',
      topic: 'größe',
      leaseMs: 30_000,
      resumeId: 'x',
      arrived: [300, 302],
      resumeEpoch: 3,
    },
    creditMessages: 300,
    settlements: [
      { action: 'ACKNOWLEDGE', count: 1000 },
      { action: 'EXTEND', first: 7 },
    ],
  });
});

test('a response shares a large pack, unless that would retain much more memory', (t) => {
  const isShared = (pack: Buffer) => {
    const deliveries = [{ ...response.deliveries[1], pack }, response.deliveries[0]];
    const { parts, bytes } = encodeConsumeResponse({ ...response, deliveries });
    const frame = Buffer.concat(parts);
    t.is(frame.length, bytes);
    t.deepEqual(decodeConsumeResponse(frame), { ...response, deliveries });
    return parts.includes(pack);
  };
  const memory = Buffer.alloc(400_000, 9);
  t.true(isShared(memory.subarray(7, 100_007)));
  t.false(isShared(memory.subarray(7, 20_007)));
  t.true(isShared(Buffer.alloc(9 << 20, 9).subarray(0, 2 << 20)));
  t.false(isShared(Buffer.alloc(100, 9)));
});

test('responses round-trip and match the schema', (t) => {
  const frame = Buffer.concat(encodeConsumeResponse(response).parts);
  t.deepEqual(decodeConsumeResponse(frame), response);
  t.like(method?.responseDeserialize(frame), {
    deliveries: [
      {
        maxAttempts: 17,
        queueId: 300,
        queueOffset: 2 ** 40,
        storedMs: [1_790_000_000_123, 1_790_000_000_124],
      },
      { attempt: 1, pack: Buffer.alloc(70_000, 9) },
    ],
    settled: [
      { sequence: 4, outcome: 'DONE', lost: [3, 2, 900, 1] },
      { outcome: 'REFUSED', code: 'RECEIPT_INVALID', message: 'too late' },
      { outcome: 'UNKNOWN', message: 'no leader' },
    ],
    stopped: true,
    batch: 300,
    leader: 'broker-1.example:8081',
  });
});

test('an empty response has no content', (t) => {
  t.deepEqual(decodeConsumeResponse(Buffer.alloc(0)), {
    deliveries: [],
    settled: [],
    stopped: false,
    batch: 0,
    leader: '',
  });
});

test('the handle of a later message is the handle that the store would give it', (t) => {
  const first = { brokerGroup: 'g.0', queueId: 7, offset: 35, generation: 99, deadlineMs: 1_790_000_000_000 };
  t.deepEqual(parseHandle(laterHandle(formatHandle(first), 1000)), { ...first, offset: 1035 });
});
