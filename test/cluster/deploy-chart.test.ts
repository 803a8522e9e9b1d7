import { execFileSync, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { ChaosHost } from '../../chaos/host/chaos-host.ts';
import { needsTest } from '../chaos/host/support.ts';
import { hasHelm, renderText } from '../deploy/helm.ts';
import { tempDir } from '../support/temp-dir.ts';
import { Pods } from './pods.ts';
import { Volumes } from './volumes.ts';

const certManager = { certManager: { enabled: true } };
const config = { commitLog: { segmentBytes: '1MiB', disk: { ballastBytes: '1MiB' } } };
const values = {
  brokerGroups: { g1: { size: 1 } },
  broker: { config },
  security: { auth: { secretName: 'keys' }, tls: certManager, peerTls: certManager },
  external: { enabled: true, hosts: ['mq.example.com'] },
  backup: { enabled: true, claimName: 'backup' },
  apply: {
    topics: { orders: { groups: 'all', queues: 2 } },
    users: { alice: { secretFile: '/etc/flotilla-secrets/users/alice', allow: { 'topic:orders': ['pub'] } } },
    secrets: ['users'],
  },
};

const certificate = z.object({
  secretName: z.string(),
  commonName: z.string(),
  isCA: z.boolean().default(false),
  issuerRef: z.object({ name: z.string() }),
  dnsNames: z.array(z.string()).default([]),
  ipAddresses: z.array(z.string()).default([]),
  usages: z.array(z.string()).default([]),
});
const issuer = z.object({ ca: z.object({ secretName: z.string() }).optional() });

/** Does the work of cert-manager: stores a certificate with the requested names and usages in each Certificate's Secret. */
function issueCertificates(t: ExecutionContext, pods: Pods, volumes: Volumes): void {
  const cwd = tempDir(t);
  const read = (name: string): string => readFileSync(join(cwd, name), 'utf8');
  const issuers = new Map(pods.specs('Issuer', issuer));
  const requests = pods.specs('Certificate', certificate).map(([, spec]) => spec);
  for (const spec of requests.sort((a, b) => Number(b.isCA) - Number(a.isCA))) {
    const name = spec.secretName;
    const ca = issuers.get(spec.issuerRef.name)?.ca?.secretName;
    const hosts = [
      ...spec.dnsNames.map((host) => `DNS:${host}`),
      ...spec.ipAddresses.map((ip) => `IP:${ip}`),
    ];
    const usages = ['server', 'client'].filter((side) => spec.usages.includes(`${side} auth`));
    const command = [
      `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=${spec.commonName}`,
      `-keyout ${name}.key -out ${name}.crt -addext basicConstraints=CA:${spec.isCA}`,
      ...(ca === undefined ? [] : [`-CA ${ca}.crt -CAkey ${ca}.key`]),
      ...(spec.isCA
        ? []
        : [
            `-addext subjectAltName=${hosts.join()} -addext extendedKeyUsage=${usages.map((side) => `${side}Auth`).join()}`,
          ]),
    ];
    execFileSync('openssl', command.join(' ').split(' '), { cwd, stdio: 'pipe' });
    volumes.secrets.set(name, {
      'tls.crt': read(`${name}.crt`),
      'tls.key': read(`${name}.key`),
      'ca.crt': read(`${ca ?? name}.crt`),
    });
  }
}

async function stop(t: ExecutionContext, processes: readonly ChildProcess[]): Promise<void> {
  for (const child of processes) child.kill('SIGTERM');
  await Promise.all(processes.map(async (child) => child.exitCode ?? once(child, 'exit')));
  for (const { exitCode } of processes) t.is(exitCode, 0);
}

/** Runs the CLI in a NameServer's pod with the options that Helm prints. */
function cli(
  pods: Pods,
  release: string,
  address = `${release}.flotilla.svc:9876`,
): (command: string) => Promise<string> {
  const options = `--namesrv ${address} --credentials /etc/flotilla-auth/admin.key --ca /etc/flotilla-tls/ca.crt --timeout 1m`;
  return (command) => pods.exec(`${release}-namesrv-0`, `${command} ${options}`.split(' '));
}

async function backUpAndRestore(t: ExecutionContext): Promise<void> {
  t.timeout(600_000);
  const host = new ChaosHost('chart', ['n0', 'n1', 'n2', 'n3', 'n4', 'n5']);
  const created = await host.create({ diskBytes: 16 << 20, waitMs: 50_000 });
  t.teardown(async () => created[Symbol.asyncDispose]());
  const volumes = new Volumes(t);
  const key = (): string => `${randomBytes(32).toString('hex')}\n`;
  volumes.secrets.set('keys', { 'admin.key': `root:${key()}`, 'secrets.key': key() });
  volumes.secrets.set('users', { alice: key() });
  const install = (release: string, overrides: object): Pods => {
    const manifests = renderText({ ...values, ...overrides }, release);
    const pods = new Pods(t, host, {
      manifests,
      volumes,
      externalHosts: { 'mq.example.com': `${release}-external` },
    });
    issueCertificates(t, pods, volumes);
    return pods;
  };

  const original = install('flotilla', {});
  const processes = original.start();
  t.regex((await original.complete('Job')).join(''), /alice/, 'the apply Job waits for the cluster');
  await original.waitForProbes(original.names);
  t.regex((await original.complete('Pod')).join(''), /hello/, 'helm test consumes its message');
  const anonymous = [
    'topic',
    'ls',
    '--namesrv',
    'flotilla.flotilla.svc:9876',
    '--ca',
    '/etc/flotilla-tls/ca.crt',
  ];
  await t.throwsAsync(original.exec('flotilla-namesrv-0', anonymous), { message: /UNAUTHORIZED/ });

  const external = cli(original, 'flotilla', 'mq.example.com:10911');
  await external('produce orders first --count 2');
  await original.complete('CronJob');
  await external('produce orders second --count 2');
  await original.complete('CronJob');
  await stop(t, processes);

  // The remaining steps are those of docs/operations/kubernetes.md#restore.
  const broker = { config, join: true };
  await install('restored', {
    broker,
    restore: { enabled: true, claimName: 'backup', directory: 'flotilla' },
  }).complete('Job');
  const restored = install('restored', { broker });
  const restoredProcesses = restored.start();
  const joining = ['restored-g0-1', 'restored-g0-2'];
  await restored.waitForProbes(restored.names.filter((name) => !joining.includes(name)));
  await restored.waitForProbes(joining, { ready: false });
  const run = cli(restored, 'restored');
  for (const name of joining)
    await run(`cluster add ${name} ${name}.restored-brokers.flotilla.svc:10912 --group g0 --promote`);
  await restored.waitForProbes(joining);
  t.regex((await restored.complete('Pod')).join(''), /hello/, 'helm test passes on the restored release');
  const bodies = await run('consume orders --from earliest --output body');
  t.deepEqual(bodies.trim().split('\n').sort(), ['first', 'first', 'second', 'second']);
  await restored.complete('CronJob');
  await stop(t, restoredProcesses);
}

const title =
  "the chart's pods run with TLS and authentication, pass helm test, and are backed up and restored";
if (hasHelm) needsTest(title, { wanted: ['namespaces', 'disk-images'] }, backUpAndRestore);
else test.skip(title, backUpAndRestore);
