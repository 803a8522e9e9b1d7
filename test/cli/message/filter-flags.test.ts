import test from 'ava';
import { startGateway } from '../../gateway/harness.ts';
import { flotilla } from '../flotilla.ts';

const consume = ['consume', 'orders', '-g', 'billing', '-n', '1'];

test('filter errors name flags instead of SDK options', async (t) => {
  await using gateway = await startGateway();
  const mistakes = [
    ['--filter', 'price$ > 20', /^error: --filter: .* write a condition as --sql "price\\\$ > 20"\n/],
    ['--filter', 'new, paid', /^error: --filter: .* "new \|\| paid"\? .* --sql "TAGS = '\.\.\.'"\n/],
    ['--filter', 'a && b', /^error: --filter: .* --sql "TAGS = 'a' AND price > 20"\n/],
    ['--sql', ' ', /^error: --sql: expected a condition/],
  ] as const;
  for (const [flag, value, message] of mistakes) {
    const { code, stderr } = await flotilla([...consume, flag, value], { FLOTILLA_NAMESRV: gateway.address });
    t.is(code, 1);
    t.regex(stderr, message);
    t.regex(stderr, /code {2}INVALID_ARGUMENT/);
  }
});
