import test from 'ava';
import { connect } from '../../../src/client/index.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';

const count = 6000;
const bodyOf = (number: number): Buffer => Buffer.alloc(2000, `${number} `);

test('S71 concurrent readers and consumer groups get an intact backlog of packs from disk', async (t) => {
  const cluster = await LocalCluster.start({
    brokers: 1,
    segmentBytes: 16 << 20,
    sets: ['commitLog.cacheBytes=1MiB'],
  });
  t.teardown(() => cluster.stop());
  await using flotilla = await connect({ addresses: cluster.namesrvAddresses });
  await flotilla.admin.createTopic({ name: 'orders', queues: 4 });
  await flotilla.sendAll(
    'orders',
    Array.from({ length: count }, (_, number) => bodyOf(number)),
  );
  /** Returns whether all messages have arrived. */
  const add = (seen: Set<number>, body: Buffer): boolean => {
    const number = Number.parseInt(body.toString('latin1', 0, 8), 10);
    if (!body.equals(bodyOf(number)) || seen.has(number))
      t.fail(`message ${number} is damaged or a duplicate`);
    return seen.add(number).size === count;
  };
  const read = async (): Promise<number> => {
    const seen = new Set<number>();
    await using reader = flotilla.reader('orders');
    for await (const { value } of reader) if (add(seen, value)) break;
    return seen.size;
  };
  const consume = async (group: string): Promise<number> => {
    const [seen, stop] = [new Set<number>(), new AbortController()];
    await using consumer = flotilla.consumer('orders', { group, signal: stop.signal });
    await consumer.run(({ value }) => {
      if (add(seen, value)) stop.abort();
    });
    return seen.size;
  };
  t.deepEqual(await Promise.all([read(), read(), consume('a'), consume('b')]), [count, count, count, count]);
});
