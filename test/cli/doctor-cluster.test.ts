import test from 'ava';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla } from './flotilla.ts';

test.serial('a broker that is gone is a problem, though NameServers have forgotten it', async (t) => {
  t.timeout(300_000);
  const cluster = await LocalCluster.start({ brokers: 3, segmentBytes: 4 << 20 });
  t.teardown(() => cluster.stop());
  const doctor = () =>
    flotilla(['doctor', '--timeout', '2s', '--namesrv', cluster.namesrvAddresses.join(',')]);
  const healthy = await doctor();
  // The disk of this machine may be slow or full.
  t.notRegex(healthy.stdout, /^no +(?:network|clocks)/m);
  t.regex(healthy.stdout, /brokers' clocks differ by \d+ ms/);
  const victim = await cluster.leader();
  await cluster.kill(victim);
  await cluster.leader();
  const { code, stdout } = await doctor();
  t.is(code, 4, stdout);
  t.regex(stdout, new RegExp(`no +network +${victim} (?:at \\S+ )?does not respond`));
  t.regex(stdout, /start it, or allow traffic/);
});
