import test from 'ava';
import { done, refused } from '../../../src/errors/outcome.ts';
import { firstOf } from '../../../src/gateway/read/found-messages.ts';
import { callGroups } from '../../../src/gateway/read/search.ts';
import { messageRecord } from '../../../src/model/message/message-record.ts';

function storedAt(ms: number): Buffer {
  const record = Buffer.alloc(messageRecord.fixedBytes);
  record.writeUInt32LE(ms, messageRecord.storeTimestamp);
  return record;
}

const place = (position: number) => ({ position, passed: 1 });

test('a page ends at the time at which the scan of a broker group stopped', (t) => {
  const found = [30, 10].map((ms) => ({ record: storedAt(ms), next: place(ms) }));
  const { messages, places, reachedMs } = firstOf(
    [
      { brokerGroup: 'g0', from: place(99), found: [], next: place(7), reachedMs: 20 },
      { brokerGroup: 'g1', from: place(99), found, next: undefined },
    ],
    { max: 10, order: 'newest' },
  );
  t.deepEqual(messages, [{ brokerGroup: 'g1', record: storedAt(30) }]);
  t.deepEqual(Object.fromEntries(places), { g0: place(7), g1: place(30) });
  t.is(reachedMs, 20);
});

test('a leader that is too old fails the search, but a silent one is reported as missing', async (t) => {
  const withG1 = (code: 'UNSUPPORTED' | 'NO_LEADER') =>
    callGroups(['g0', 'g1'], (name) => Promise.resolve(name === 'g0' ? done({}) : refused(code, 'reason')));
  t.like(await withG1('UNSUPPORTED'), { code: 'UNSUPPORTED', message: 'broker group g1: reason' });
  t.like(await withG1('NO_LEADER'), { value: { missing: ['g1'] } });
});
