import test, { type ExecutionContext } from 'ava';
import { ChaosHost } from '../../chaos/host/chaos-host.ts';
import { needsTest } from '../chaos/host/support.ts';
import { hasHelm, renderText } from '../deploy/helm.ts';
import { Pods } from './pods.ts';
import { Volumes } from './volumes.ts';

const broker = { size: 1, config: { commitLog: { segmentBytes: '1MiB', disk: { ballastBytes: '1MiB' } } } };
const values = {
  cluster: 'prod',
  classicRoutes: 'pods',
  namesrv: { replicas: 1 },
  archive: { claimName: 'archive' },
};
const nameServerOf = (name: string): string => `${name}-namesrv-0.${name}-namesrvs.flotilla.svc:9876`;

function release(name: string, other: string, standby: boolean): string {
  const site = { name, standby, remoteNamesrv: [nameServerOf(other)], allowFrom: [{ podSelector: {} }] };
  return renderText({ ...values, broker: { ...broker, join: standby }, site }, name);
}

async function runTwoSites(t: ExecutionContext): Promise<void> {
  t.timeout(600_000);
  const host = new ChaosHost('sites', ['n0', 'n1', 'n2', 'n3']);
  const created = await host.create({ diskBytes: 16 << 20, waitMs: 50_000 });
  t.teardown(async () => created[Symbol.asyncDispose]());
  const volumes = new Volumes(t);
  const pods = new Pods(t, host, {
    manifests: release('main', 'dr', false) + release('dr', 'main', true),
    volumes,
  });
  pods.start();
  await pods.waitForProbes(['main-g0-0', 'main-namesrv-0', 'dr-namesrv-0']);
  await pods.waitForProbes(['dr-g0-0'], { ready: false });

  const run = (command: string): Promise<string> =>
    pods.exec('dr-namesrv-0', `${command} --namesrv dr.flotilla.svc:9876 --timeout 1m`.split(' '));
  await run('cluster add dr-g0-0 dr-g0-0.dr-brokers.flotilla.svc:10912 --group g0');
  await pods.waitForProbes(['dr-g0-0']);
  // The command fails if this machine's disk is slow or full.
  const report = await pods.exec('dr-g0-0', ['doctor', '-c', '/etc/flotilla/broker.yaml']).catch(String);
  t.regex(report, /^yes +site +dr-g0-0 at site dr is a standby/m);
  t.regex(report, /^yes +archive +delete on file:/m);

  const restore = { enabled: true, sourceCluster: 'prod' };
  const drill = { ...values, cluster: 'drill', broker: { ...broker, join: true }, restore };
  await new Pods(t, host, { manifests: renderText(drill, 'drill'), volumes }).complete('Job');
}

const title = "the chart's standby becomes ready, and a restore Job reads the shared archive";
if (hasHelm && process.env['FLOTILLA_CHART'] === '1')
  needsTest(title, { wanted: ['namespaces', 'disk-images'] }, runTwoSites);
else test.skip(`${title} (opt-in: npm run test:chart)`, runTwoSites);
