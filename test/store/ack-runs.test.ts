import test from 'ava';
import { formatHandle, type ReceiptHandle } from '../../src/store/consumers/handle.ts';
import { runsOf } from '../../src/store/leader/leases/ack-runs.ts';

const first: ReceiptHandle = { brokerGroup: 'g0', queueId: 1, offset: 10, generation: 5, deadlineMs: 9000 };

function entry(changes: Partial<ReceiptHandle>, count = 1): Parameters<typeof runsOf>[0][number] {
  return { handle: formatHandle({ ...first, ...changes }), messageId: '', count };
}

test('acks for consecutive messages of one lease are merged', (t) => {
  t.deepEqual(runsOf([entry({}), entry({ offset: 11 }, 3), entry({ offset: 14 })]), [
    { handle: first, position: 0, count: 5 },
  ]);
});

test('an ack is not merged if its handle differs in anything but the next offset', (t) => {
  const changes = [
    { offset: 10 },
    { offset: 12 },
    { queueId: 2 },
    { generation: 6 },
    { deadlineMs: 1 },
    { brokerGroup: 'g1' },
  ];
  for (const change of changes)
    t.deepEqual(runsOf([entry({}), entry({ offset: 11, ...change })]), [
      { handle: first, position: 0, count: 1 },
      { handle: { ...first, offset: 11, ...change }, position: 1, count: 1 },
    ]);
});

test('a malformed handle keeps its position', (t) => {
  const runs = runsOf([entry({}), { handle: 'x', messageId: '' }, entry({ offset: 11 })]);
  t.deepEqual(
    runs.map(({ handle }) => handle?.offset),
    [10, undefined, 11],
  );
});
