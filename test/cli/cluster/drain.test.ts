import test from 'ava';
import { startGateway } from '../../gateway/harness.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { flotilla } from '../flotilla.ts';

test('a name that matches both a broker group and a broker must be disambiguated', async (t) => {
  const backend = new FakeBackend([]);
  await using gateway = await startGateway({}, undefined, { backend });
  const { address } = gateway;
  backend.brokers = [{ name: 'g0', live: true, address }];
  const run = (...args: readonly string[]) =>
    flotilla(['cluster', ...args, '--timeout', '5s'], { FLOTILLA_NAMESRV: address });
  const both = await run('drain', 'g0');
  t.is(both.code, 2);
  t.regex(both.stderr, /specify group:g0 or broker:g0/);
  t.regex((await run('undrain', 'group:g0', '--dry-run')).stderr, /broker group "g0" is not drained/);
  t.regex((await run('drain', 'group:g0', '--turn-away')).stderr, /--turn-away applies only to brokers/);
  t.regex((await run('drain', 'group:g9')).stderr, /there is no broker group "g9"/);
  t.regex(
    (await run('drain', 'group:g0')).stderr,
    /decommission g0` without a drain.*does not use data format 4 yet/s,
  );
});

test('a mistyped name is compared with both brokers and broker groups', async (t) => {
  const backend = new FakeBackend([]);
  await using gateway = await startGateway({}, undefined, { backend });
  const { address } = gateway;
  backend.brokers = [{ name: 'broker-0', live: true, address }];
  const errorOf = async (...args: readonly string[]): Promise<string> =>
    (await flotilla(['cluster', ...args, '--timeout', '5s'], { FLOTILLA_NAMESRV: address })).stderr;
  t.regex(await errorOf('decommission', 'g9', '--lost'), /no broker or broker group "g9".*did you mean "g0"/);
  t.regex(await errorOf('drain', 'borker-0'), /did you mean "broker-0"[^]*MEMBER_NOT_FOUND/);
});
