import test from 'ava';
import { connect } from '../../../src/client/index.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { buildFirstRelease, hasFirstRelease } from '../../cluster/first-release.ts';

const withHistory = hasFirstRelease() ? test : test.skip;

withHistory(
  'a reader works with brokers that cannot wait for messages, even when their leader dies',
  async (t) => {
    t.timeout(300_000);
    const program = buildFirstRelease();
    await using cluster = await LocalCluster.start({ brokers: 3, segmentBytes: 16 << 20, program });
    await cluster.createTopic({ name: 'numbers', queues: 2 });
    await using flotilla = await connect({
      addresses: cluster.brokers.map(({ clientAddress }) => clientAddress),
    });
    const send = (from: number, until: number): Promise<unknown> =>
      Promise.all(
        Array.from({ length: until - from }, (_, at) =>
          flotilla.send('numbers', String(from + at), { tag: at % 2 === 0 ? 'a' : 'b', timeoutMs: 60_000 }),
        ),
      );
    await send(0, 400);
    const stop = new AbortController();
    const seen = new Set<number>();
    const following = (async () => {
      for await (const { value } of flotilla.reader('numbers', { follow: true, signal: stop.signal })) {
        seen.add(Number(value.toString()));
        if (seen.size === 600) stop.abort();
      }
    })();
    await cluster.kill(await cluster.leader());
    await send(400, 600);
    await following;
    let tagged = 0;
    for await (const { tag } of flotilla.reader('numbers', { filter: 'a' })) {
      t.is(tag, 'a');
      tagged += 1;
    }
    t.is(tagged, 300);
  },
);
