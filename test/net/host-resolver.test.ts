import { setImmediate as turn } from 'node:timers/promises';
import test from 'ava';
import { HostResolver, type Answer } from '../../src/net/host-resolver.ts';
import { remoteThreads, Slots } from '../../src/net/slots.ts';
import { within } from '../support/wait.ts';

const at = (address: string): Answer => [{ address, family: 4 }];

/** A resolver whose lookups end only when the test ends them. */
class Dns {
  nowMs = 0;
  readonly running = new Map<string, (result: Answer | Error) => void>();
  readonly started: string[] = [];
  readonly resolver = new HostResolver(
    (host) =>
      new Promise((resolve, reject) => {
        this.started.push(host);
        this.running.set(host, (result) => (result instanceof Error ? reject(result) : resolve(result)));
      }),
    () => this.nowMs,
  );

  async end(host: string, result: Answer | Error, afterMs = 0): Promise<void> {
    await within(10_000, () => this.running.has(host), `a lookup of ${host}`);
    this.nowMs += afterMs;
    this.running.get(host)?.(result);
    this.running.delete(host);
    await turn();
  }

  async resolve(host: string, result: Answer | Error, afterMs = 0): Promise<Answer> {
    const [answer] = await Promise.all([
      this.resolver.resolve(host, 60_000),
      this.end(host, result, afterMs),
    ]);
    return answer;
  }
}

test.serial(
  'a changed address is used at once, and a failed lookup returns the last good answer',
  async (t) => {
    const dns = new Dns();
    await t.throwsAsync(dns.resolve('a', new Error('EAI_AGAIN')), { message: 'EAI_AGAIN' });
    t.deepEqual(await dns.resolve('a', at('127.0.0.1')), at('127.0.0.1'));
    t.deepEqual(await dns.resolve('a', at('127.0.0.2')), at('127.0.0.2'));
    t.deepEqual(await dns.resolve('a', new Error('EAI_AGAIN')), at('127.0.0.2'));
  },
);

test.serial(
  'callers share a hung lookup and get the last good answer, until its result arrives',
  async (t) => {
    const dns = new Dns();
    await dns.resolve('a', at('127.0.0.1'));
    const answers = await Promise.all([dns.resolver.resolve('a', 1), dns.resolver.resolve('a', 1)]);
    t.deepEqual(answers, [at('127.0.0.1'), at('127.0.0.1')]);
    t.deepEqual(dns.started, ['a', 'a']);
    await dns.end('a', at('127.0.0.2'));
    t.deepEqual(await dns.resolve('a', new Error('EAI_AGAIN')), at('127.0.0.2'));
  },
);

test.serial('slow names share one thread, and leave the other to good names', async (t) => {
  const dns = new Dns();
  for (const host of ['a', 'b']) await dns.resolve(host, at('127.0.0.1'), 10_000);
  for (const host of ['a', 'b']) await dns.resolver.resolve(host, 0);
  t.deepEqual(await dns.resolve('good', at('127.0.0.3')), at('127.0.0.3'));
  t.deepEqual([...dns.running.keys()], ['a']);
  for (const host of ['a', 'b']) await dns.end(host, at('127.0.0.1'));
});

test.serial('hung lookups and a hung share together leave a thread of the pool free', async (t) => {
  const dns = new Dns();
  const share = new Slots(2, remoteThreads);
  const releases: (() => void)[] = [];
  const hung = [1, 2].map(() => share.use(() => new Promise<void>((resolve) => releases.push(resolve))));
  const answers = ['a', 'b'].map((host) => dns.resolver.resolve(host));
  await turn();
  t.deepEqual([releases.length, dns.started], [2, ['a']]);
  for (const release of releases) release();
  for (const host of ['b', 'a']) await dns.end(host, at('127.0.0.1'));
  await Promise.all([...hung, ...answers]);
});

test.serial('prefetched names survive an outage, and a connection overtakes the prefetches', async (t) => {
  const dns = new Dns();
  const addresses = ['a:1', 'a:2', '127.0.0.1:1', 'unix:/socket', 'b:1', 'c:1'];
  dns.resolver.prefetch(addresses);
  await within(10_000, () => dns.running.has('a'), 'the first prefetch');
  await dns.resolve('b', at('127.0.0.2'));
  await dns.end('a', at('127.0.0.1'));
  dns.resolver.prefetch(addresses);
  await dns.end('c', at('127.0.0.3'));
  t.deepEqual(dns.started, ['a', 'b', 'c']);
  t.deepEqual(await dns.resolve('c', new Error('EAI_AGAIN')), at('127.0.0.3'));
});
