import test from 'ava';
import { didYouMean } from '../../src/errors/nearest.ts';
import { refused } from '../../src/errors/outcome.ts';
import { startGateway } from '../gateway/harness.ts';
import { flotilla } from './flotilla.ts';

test('an error about an unknown name suggests the most similar one', async (t) => {
  const gateway = await startGateway();
  t.teardown(() => gateway[Symbol.asyncDispose]());
  const { backend } = gateway;
  for (const name of ['orders', 'goods', 'tenant%alerts']) backend.addTopic(name);
  backend.access.apply({
    kind: 'setUser',
    user: 'alice',
    sealedSecret: Buffer.from('sealed'),
    administrator: false,
    enabled: true,
  });
  const settings = backend.groups.settings('billing');
  backend.groups.apply({ kind: 'set', group: 'billing', settings });
  backend.describeGroup = (name) => Promise.resolve(refused('GROUP_NOT_FOUND', `no consumer group ${name}`));
  const cases: readonly (readonly [string, readonly string[]])[] = [
    ['"orders"', ['topic', 'describe', 'ordres']],
    ['"tenant%alerts"', ['topic', 'delete', 'tenant%alert', '--yes']],
    ['"goods"', ['produce', 'godos', 'x']],
    ['"orders"', ['consume', 'ordres', '-g', 'billing']],
    ['"billing"', ['group', 'describe', 'biling']],
    ['"alice"', ['acl', 'ls', 'alcie']],
  ];
  for (const [intended, args] of cases) {
    const { code, stderr } = await flotilla(args, { FLOTILLA_NAMESRV: gateway.address });
    t.is(code, 1);
    t.regex(stderr, new RegExp(`^error: .*did you mean ${intended}\\?`, 'm'), args.join(' '));
    t.notRegex(stderr, /next {2}create/, 'the advice must not contradict the suggestion');
  }
  for (const args of [['health'], ['members']]) {
    const { stderr } = await flotilla(['cluster', ...args, '--group', 'g1'], {
      FLOTILLA_NAMESRV: gateway.address,
    });
    t.regex(stderr, /no broker group "g1".*did you mean "g0"\?/);
  }
  const far = await flotilla(['topic', 'describe', 'payments'], { FLOTILLA_NAMESRV: gateway.address });
  t.notRegex(far.stderr, /did you mean/);
});

test('a name of one letter gets no suggestion', (t) => {
  t.is(didYouMean('t', ['ab', 'x']), '');
  t.is(didYouMean('ab', ['abc']), ', did you mean "abc"?');
});
