import test from 'ava';
import { formatQueryId, readEntries } from '../../../src/gateway/forward/frames.ts';
import { ForwardLink } from '../../../src/gateway/forward/link.ts';
import { defaultForwardLimits } from '../../../src/gateway/forward/service-deps.ts';
import type { Channel } from '../../../src/gateway/forward/streams.ts';
import { ack, giveBackLeases, receive } from '../../../src/gateway/operations/receive.ts';
import { DecodeError, Reader, Writer } from '../../../src/bytes/bytes.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import type { AckRequest, ReceiveRequest } from '../../../src/store/api.ts';
import { message } from '../../store/support.ts';
import { replyOfFirstRelease } from '../forward/first-release.ts';
import { clockWithoutIntervals } from '../../support/without-intervals.ts';

const entries = [
  { handle: '1.g0.0.z.1.z', messageId: '', count: 3 },
  { handle: '1.g0.1.5.1.z', messageId: 'm', count: 1 },
];
const request: AckRequest = { group: 'workers', topic: 'orders', entries };

function asRead(format: number, value: AckRequest): AckRequest {
  const writer = new Writer();
  ack.request.write(writer, value, format);
  const reader = new Reader(writer.finish());
  const read = ack.request.read(reader, 'g0');
  reader.end();
  return read;
}

const wanted: ReceiveRequest = {
  group: 'workers',
  topic: 'orders',
  filter: { kind: 'tag', expression: '*' },
  batchSize: 4000,
  invisibleMs: 60_000,
  autoRenew: true,
  clientId: 'c',
  attemptId: 'a',
  pollMs: 20_000,
  runBytes: 1_000_000,
};

test('runs are requested only from a leader that supports packs', (t) => {
  const { runBytes, ...older } = wanted;
  for (const [format, expected] of [
    [dataFormats.first, older],
    [dataFormats.packs, { ...older, runBytes }],
  ] as const) {
    const writer = new Writer();
    receive.request.write(writer, wanted, format);
    const reader = new Reader(writer.finish());
    t.deepEqual(receive.request.read(reader, 'g0'), expected);
    reader.end();
  }
});

test('undeliverable messages are given back in one operation', (t) => {
  const record = Buffer.concat(['a', 'b'].map((id) => message({ id })));
  const delivery = { record, attempt: 1, handle: '1.g0.0.z.1.z', invisibleMs: 0 };
  t.deepEqual(receive.giveBack?.(wanted, [delivery]), [
    {
      group: 'workers',
      topic: 'orders',
      handle: delivery.handle,
      count: 2,
      invisibleMs: 0,
      isUntouched: true,
    },
  ]);
});

test('a leader gets an acknowledgement of many messages as one entry', (t) => {
  t.deepEqual(asRead(dataFormats.newest, request), request);
});

test('a leader of the first release gets an entry for each message', (t) => {
  const first = { handle: '1.g0.0.z.1.z', messageId: '' };
  const singles = [
    first,
    { ...first, handle: '1.g0.0.10.1.z' },
    { ...first, handle: '1.g0.0.11.1.z' },
    { handle: '1.g0.1.5.1.z', messageId: 'm' },
  ];
  t.deepEqual(asRead(dataFormats.first, request), { ...request, entries: singles });
});

test('a run longer than a pack cannot have been leased together', (t) => {
  const tooMany = { ...request, entries: [{ handle: 'h', messageId: '', count: 65_536 }] };
  t.throws(() => asRead(dataFormats.newest, tooMany), { instanceOf: DecodeError });
});

test('a leader of the first release gets no requests that it does not support', async (t) => {
  const written: number[] = [];
  const channel: Channel = {
    open(events) {
      setImmediate(() => events.opened(dataFormats.first));
      const write = (frame: Buffer): boolean => {
        readEntries(frame, (_group, { id }) => void written.push(id));
        setImmediate(() => events.frame(replyOfFirstRelease()));
        return true;
      };
      return { write, cancel: () => undefined };
    },
    close: () => undefined,
  };
  const link = new ForwardLink(channel, {
    group: 'g0',
    limits: defaultForwardLimits,
    clock: clockWithoutIntervals,
  });
  const run = { group: 'workers', topic: 'orders', handle: '1.g0.0.z.1.z', count: 2, invisibleMs: 0 };
  const outcome = await new Promise((resolve) => {
    link.request(giveBackLeases, run, resolve);
  });
  t.like(outcome, { kind: 'refused', code: 'UNSUPPORTED' });
  t.deepEqual(written, [formatQueryId]);
  link.close();
});
