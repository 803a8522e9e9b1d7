import test from 'ava';
import { joinHosts, serveHosts } from '../../../src/broker/workers/shared/hosts.ts';
import { HostResolver, type Answer } from '../../../src/net/host-resolver.ts';
import { fakePool, linkPair } from './support.ts';

test('during a DNS outage, a worker gets the addresses that its core has resolved before', async (t) => {
  const answer: Answer = [{ address: '192.0.2.1', family: 4 }];
  let isDown = false;
  const lookUp = (): Promise<Answer> =>
    isDown ? Promise.reject(new Error('no response from DNS')) : Promise.resolve(answer);
  const [inCore, inWorker] = [new HostResolver(lookUp), new HostResolver(lookUp)];
  const [pool, pair] = [fakePool(), linkPair()];
  serveHosts(pool, inCore);
  joinHosts(pair.core.link, inWorker);
  pool.start(pair);
  await inCore.resolve('broker-1');

  isDown = true;
  t.deepEqual(await inWorker.resolve('broker-1'), answer);
  await t.throwsAsync(inWorker.resolve('broker-2'), { message: 'no response from DNS' });
});
