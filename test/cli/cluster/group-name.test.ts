import test from 'ava';
import { groupName } from '../../../src/cli/cluster/broker-group.ts';

test('a NameServer that knows no brokers yet is not reported as a wrong group name', (t) => {
  for (const wanted of ['g0', undefined])
    t.throws(() => groupName([], wanted), { code: 'NO_LEADER', message: 'no broker group is known' });
});
