import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { rawRequest, type ClassicRequest } from '../../../src/classic-client/request.ts';
import {
  getMaxOffset,
  pullMessages,
  queryOffset,
  sendBack,
  updateOffset,
} from '../../../src/classic-client/requests/consume.ts';
import { heartbeat, listConsumers, lockQueues } from '../../../src/classic-client/requests/membership.ts';
import { sendBatch, sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { getRoute } from '../../../src/classic-client/requests/routes.ts';
import { connectionLimits } from '../../../src/fronts/remoting/connection.ts';
import { requestCodes, responseCodes } from '../../../src/proto/remoting/codes.ts';
import { encodeCommand, type Command } from '../../../src/proto/remoting/command.ts';
import { FrameReader } from '../../../src/proto/remoting/frame-reader.ts';
import { within } from '../../support/wait.ts';
import { startBroker } from './support.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

const { flotilla, peer, port } = await startBroker();
const { call } = peer();
const ready = { topic: 'ready', queueId: 0, producerGroup: 'p' };
const hello = { body: Buffer.from('hello'), properties: Object.entries({ TAGS: 'a', KEYS: 'k' }) };

/** One request of each kind that producers and consumers send. */
const conversation: readonly ClassicRequest<unknown>[] = [
  getRoute('ready'),
  heartbeat('c', { producerGroups: ['p'], consumers: [{ groupName: 'g', subscriptions: [ready] }] }),
  sendMessage(ready, hello),
  sendBatch(ready, [hello, hello]),
  queryOffset('g', ready),
  pullMessages('g', ready, { offset: 0, maxMessages: 1, commitOffset: 0 }),
  updateOffset('g', ready, 0),
  lockQueues({ clientId: 'c', consumerGroup: 'g', queues: [{ ...ready, brokerName: 'g0' }] }),
];

function frameOf({ code, fields, body }: ClassicRequest<unknown>, opaque: number): Buffer {
  const head = {
    code,
    fields,
    body,
    opaque,
    isResponse: false,
    isOneWay: false,
    language: 'JAVA',
    version: 409,
    remark: '',
  } as const;
  return Buffer.concat([encodeCommand({ ...head, encoding: opaque % 2 === 0 ? 'json' : 'binary' }), body]);
}

/** Opens a raw connection, and collects the responses that arrive on it. */
function open(t: ExecutionContext): { socket: Socket; responses: Command[]; closed: Promise<unknown> } {
  const socket = connect(port, '127.0.0.1').setNoDelay();
  t.teardown(() => socket.destroy());
  const responses: Command[] = [];
  const reader = new FrameReader();
  socket.on('data', (chunk: Buffer) =>
    reader.push(chunk, (command) => void (command.isResponse && responses.push(command))),
  );
  socket.on('error', () => undefined);
  return { socket, responses, closed: new Promise((resolve) => socket.once('close', resolve)) };
}

test.serial('a conversation that arrives one byte at a time gets all its responses', async (t) => {
  const { socket, responses } = open(t);
  for (const byte of Buffer.concat(conversation.map(frameOf))) {
    socket.write(Buffer.of(byte));
    await nextTurn();
  }
  await within(20_000, () => responses.length === conversation.length, 'all responses');
  const byOpaque = responses.toSorted((a, b) => a.opaque - b.opaque);
  t.deepEqual(
    byOpaque.map(({ opaque, encoding }) => [opaque, encoding]),
    conversation.map((_, i) => [i, i % 2 === 0 ? 'json' : 'binary']),
  );
  t.deepEqual(
    byOpaque.filter(({ remark }) => remark !== ''),
    [],
  );
});

test.serial('a connection that ends at any byte of a send stores nothing', async (t) => {
  const before = await call(getMaxOffset(ready));
  const frame = frameOf(sendMessage(ready, hello), 0);
  for (let cut = 1; cut < frame.length; cut++) {
    const { socket, closed } = open(t);
    socket.end(frame.subarray(0, cut));
    await closed;
  }
  t.like(await call(sendMessage(ready, hello)), { queueOffset: before });
});

test.serial('an invalid frame closes only its own connection, before its body arrives', async (t) => {
  const frames = [
    '00ffffff00000010',
    '0000001007000004',
    '00000010000000ff',
    '0010000000080000',
    '00000006000000027b7b',
  ];
  for (const frame of frames) {
    const { socket, closed, responses } = open(t);
    socket.write(Buffer.from(frame, 'hex'));
    await closed;
    t.deepEqual(responses, []);
  }
  t.truthy(await call(getRoute('ready')));
});

test.serial('an unknown request gets a clear error', async (t) => {
  const { code, remark } = await call(rawRequest(200_050));
  t.is(code, responseCodes.requestCodeNotSupported);
  t.regex(remark, /does not support request code 200050/);
});

test.serial(
  `every request with odd fields or bytes gets a response, and none is an internal error (TEST_SEED=${seed})`,
  async (t) => {
    const odd = fc.oneof(
      fc.constantFrom(
        '',
        '-1',
        '0',
        '1',
        '1024',
        '2147483648',
        '9223372036854775807',
        '-9223372036854775808',
        '1.5',
        'true',
        '__proto__',
      ),
      fc.constantFrom(
        '%RETRY%',
        '%RETRY%g',
        '%DLQ%g',
        'ready',
        'g',
        'SQL92',
        'a%',
        'x'.repeat(300),
        'DELAY\u00019\u0002',
        'TRAN_MSG\u0001true',
      ),
      fc.string({ unit: 'binary', maxLength: 8 }),
    );
    const seeds = [...conversation, listConsumers('g'), sendBack('g', { topic: 'ready', physicalOffset: 0 })];
    const allFields = Object.fromEntries([
      ...seeds.flatMap(({ fields }) => Object.entries(fields)),
      ['timestamp', '0'],
      ['commitLogOffset', '0'],
    ]);
    // Deleting the shared topic or group would leave the other requests nothing to work on.
    const spared: readonly number[] = [
      requestCodes.deleteTopicInBroker,
      requestCodes.deleteTopicInNameServer,
      requestCodes.updateAndCreateTopic,
    ];
    const anyRequest = fc.oneof(
      fc.constantFrom(...seeds),
      fc
        .constantFrom(...Object.values(requestCodes).filter((code) => !spared.includes(code)))
        .map((code) => rawRequest(code, allFields)),
    );
    const changes = fc.array(fc.tuple(fc.nat(), odd), { maxLength: 2 });
    const property = fc.asyncProperty(
      anyRequest,
      changes,
      fc.option(fc.tuple(fc.nat(), fc.nat(255))),
      async (request, edits, flip) => {
        const names = Object.keys(request.fields);
        const fields = {
          ...request.fields,
          ...Object.fromEntries(edits.map(([at, value]) => [names[at % names.length] ?? 'x', value])),
        };
        const body = Buffer.from(request.body);
        if (flip !== null && body.length > 0) body[flip[0] % body.length] = flip[1];
        const { remark } = await call(rawRequest(request.code, { ...fields, suspendTimeoutMillis: 0 }, body));
        return !remark.includes('INTERNAL');
      },
    );
    await t.notThrowsAsync(fc.assert(property, { seed, numRuns: 1500 }));
    t.truthy(await flotilla.send('ready', 'the broker still works'));
  },
);

test.serial('a client that does not read its responses holds a bounded number of bytes', async (t) => {
  await flotilla.admin.createTopic({ name: 'large', type: 'MIXED', queues: 1 });
  const large = { ...ready, topic: 'large' };
  const { socket, responses } = open(t);
  socket.pause();
  const count = 200;
  socket.write(
    Buffer.concat(
      Array.from({ length: count }, (_, i) =>
        frameOf(pullMessages('g', large, { offset: 0, waitMs: 20_000 }), i),
      ),
    ),
  );
  await once(socket, 'connect');
  const bytes = 1 << 20;
  await call(sendMessage(large, { body: Buffer.alloc(bytes) }));
  t.like(
    await call(pullMessages('g', large, { offset: 0 })),
    { status: 'found' },
    'other clients are not affected',
  );
  socket.resume();
  await within(30_000, () => responses.length === count, 'all responses');
  const refused = responses.filter(({ code }) => code === responseCodes.systemBusy);
  t.true(
    (count - refused.length) * bytes < 4 * connectionLimits.unreadBytes,
    `${refused.length} pulls were refused`,
  );
  t.true(
    responses.every(({ code, fields }) => code === 0 || fields['nextBeginOffset'] === undefined),
    'a refused pull does not advance',
  );
});

test.serial('the server stops reading from a client that has too many parked pulls', async (t) => {
  await flotilla.admin.createTopic({ name: 'idle', type: 'MIXED', queues: 1 });
  const idle = { ...ready, topic: 'idle' };
  const { socket, responses } = open(t);
  const pull = pullMessages('g', idle, { offset: 0, waitMs: 20_000, expression: 'none' });
  const count = connectionLimits.requests + 1000;
  socket.write(
    Buffer.concat([
      ...Array.from({ length: count }, (_, i) => frameOf(pull, i)),
      frameOf(getMaxOffset(idle), count),
    ]),
  );
  for (let i = 0; i < 200; i++) await call(getRoute('idle'));
  t.deepEqual(responses, []);
  await call(sendMessage(idle, hello));
  await within(30_000, () => responses.length === count + 1, 'all responses');
  t.is(
    responses.find(({ opaque }) => opaque === count)?.fields['offset'],
    '1',
    'the last request was read only after the send',
  );
});
