import test from 'ava';
import { refused } from '../../../src/errors/outcome.ts';
import { until } from '../../gateway/forward/harness.ts';
import { clientOf, fakeServer, storedBodies } from './fake-server.ts';

test('messages of a message group are stored in the order of the calls, also when a neighbour is refused', async (t) => {
  const server = await fakeServer(t, { type: 'FIFO' });
  const client = await clientOf(t, [server]);
  const sends = Array.from({ length: 40 }, (_, n) =>
    client.send('t', n === 17 ? '' : String(n), { messageGroup: n % 2 === 0 ? 'even' : 'odd' }),
  );
  const ends = await Promise.allSettled(sends);
  const order = storedBodies(server).map(Number);
  const evens = Array.from({ length: 20 }, (_, n) => 2 * n);
  t.deepEqual(
    order.filter((n) => n % 2 === 0),
    evens,
  );
  t.deepEqual(
    order.filter((n) => n % 2 === 1),
    [1, 3, 5, 7, 9, 11, 13, 15],
    'messages queued behind 17 are refused',
  );
  t.deepEqual(
    ends.flatMap(({ status }, n) => (status === 'fulfilled' ? [n] : [])),
    order.toSorted((a, b) => a - b),
  );
});

test('a FIFO topic has one frame in flight, and its message groups restart if that fails', async (t) => {
  const server = await fakeServer(t, { type: 'FIFO' });
  const client = await clientOf(t, [server]);
  server.leader.held = true;
  const first = client.send('t', 'a1', { messageGroup: 'a' });
  await until(() => server.leader.sends.length === 1, 'the first frame arrived');
  const behind = client.send('t', 'a2', { messageGroup: 'a' });
  const beside = client.send('t', 'b1', { messageGroup: 'b' });
  server.leader.onSend = () => refused('FORBIDDEN', 'no');
  server.leader.held = false;
  const ends = Promise.allSettled([first, behind, beside]);
  server.leader.release();
  t.is((await ends)[0].status, 'fulfilled');
  t.like((await ends)[1], { reason: { code: 'FORBIDDEN' } });
  server.leader.onSend = undefined;
  t.like(await client.send('t', 'a3', { messageGroup: 'a' }), { place: { queueId: 0 } });
});

test('sendAll preserves the order of a message group while a request is retried', async (t) => {
  const server = await fakeServer(t, { type: 'FIFO' });
  const client = await clientOf(t, [server]);
  server.leader.onSend = () => {
    server.leader.onSend = undefined;
    return refused('OVERLOADED', 'try again');
  };
  const values = Array.from({ length: 3000 }, (_, n) => String(n));
  await client.sendAll('t', values, { each: () => ({ messageGroup: 'a' }) });
  // The server also lists the request that it refused.
  server.leader.sends.shift();
  t.deepEqual(storedBodies(server), values);
});
