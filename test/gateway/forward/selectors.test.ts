import { credentials } from '@grpc/grpc-js';
import test from 'ava';
import { Reader, Writer } from '../../../src/bytes/bytes.ts';
import { systemPlatform } from '../../../src/gateway/forward/grpc-streams.ts';
import { ForwardLink } from '../../../src/gateway/forward/link.ts';
import { defaultForwardLimits } from '../../../src/gateway/forward/service-deps.ts';
import type { Channel } from '../../../src/gateway/forward/streams.ts';
import type { AnyOperation } from '../../../src/gateway/operations/operation.ts';
import { readMessages } from '../../../src/gateway/operations/read.ts';
import { endReceives, peek, receive } from '../../../src/gateway/operations/receive.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { receiveRequest } from '../../store/support.ts';
import { FakeBroker } from './harness.ts';

const jms = { kind: 'jms', expression: 'a = 010' } as const;
const sql = { ...jms, kind: 'sql' } as const;
const read = { topic: 't', filter: sql, positions: [], maxMessages: 1, maxBytes: 1, pollMs: 0 };
const requests: readonly (readonly [AnyOperation, object])[] = [
  [receive, receiveRequest({ filter: jms })],
  [receive, receiveRequest({ filter: sql, isSelective: true, isDrain: true })],
  [peek, { ...receiveRequest({ filter: jms, runBytes: 1 }), hasBegunElsewhere: false }],
  [readMessages, { ...read, filter: jms, unacknowledgedBy: undefined }],
  [readMessages, { ...read, unacknowledgedBy: 'g' }],
  [endReceives, { topic: 't', group: 'g', attemptIds: ['a', 'b'] }],
];

test('selectors, drains and browsing survive forwarding', (t) => {
  for (const [{ request: codec }, request] of requests) {
    const writer = new Writer();
    codec.write(writer, request, dataFormats.newest);
    t.deepEqual(codec.read(new Reader(writer.finish()), 'g0'), request);
  }
});

test('an older leader is never sent a request that it would misread', async (t) => {
  const broker = await FakeBroker.start('a');
  const real = systemPlatform(systemClock, credentials.createInsecure()).dial(broker.address);
  const channel: Channel = {
    open: (events) => real.open({ ...events, opened: () => events.opened(dataFormats.selectors - 1) }),
    close: () => real.close(),
  };
  const link = new ForwardLink(channel, { group: 'g0', limits: defaultForwardLimits, clock: systemClock });
  t.teardown(() => {
    link.close();
    broker.kill();
  });
  for (const [operation, request] of requests)
    t.like(await new Promise((resolve) => void link.request(operation, request, resolve)), {
      code: 'UNSUPPORTED',
    });
});
