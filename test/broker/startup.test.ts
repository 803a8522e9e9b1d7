import test from 'ava';
import { Startup } from '../../src/broker/startup.ts';
import { runChecks } from '../../src/metrics/health.ts';

test('probes report the startup phase of a broker, then its readiness', (t) => {
  const startup = new Startup();
  const reasons = (probe: 'live' | 'ready' | 'startup'): (string | undefined)[] =>
    runChecks(startup.checks[probe]).checks.map(({ reason }) => reason);

  t.deepEqual(reasons('startup'), ['locking its data directory']);
  startup.onPhase('preparing the log', 40);
  t.deepEqual(reasons('startup'), ['preparing the log: 40 %']);
  t.deepEqual(reasons('ready'), ['starting: preparing the log: 40 %']);
  t.deepEqual(reasons('live'), []);

  let failure: string | undefined = 'no leader is known';
  startup.finish({ failure: () => failure, warnings: () => [] }, () => undefined);
  t.deepEqual([reasons('startup'), reasons('ready')], [[undefined], ['no leader is known']]);
  failure = undefined;
  t.deepEqual(reasons('ready'), [undefined]);
});
