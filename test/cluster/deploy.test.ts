import { once } from 'node:events';
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import test from 'ava';
import { parse } from 'yaml';
import { z } from 'zod';
import { ChaosHost } from '../../chaos/host/chaos-host.ts';
import { clients } from '../../chaos/host/layout.ts';
import { needsTest } from '../chaos/host/support.ts';
import { flotilla } from '../cli/flotilla.ts';
import { within } from '../support/wait.ts';
import { Containers, type Container } from './containers.ts';
import { Pods } from './pods.ts';
import { Volumes } from './volumes.ts';

const folder = fileURLToPath(new URL('../../../deploy', import.meta.url));
const read = (...path: readonly string[]): string => readFileSync(join(folder, ...path), 'utf8');

/** Keeps the files of each broker small. */
const small = {
  FLOTILLA_COMMIT_LOG__SEGMENT_BYTES: '1MiB',
  FLOTILLA_COMMIT_LOG__DISK__BALLAST_BYTES: '1MiB',
};

const host = { wanted: ['namespaces', 'disk-images'] } as const;

async function makeHost(t: ExecutionContext, nodes: readonly string[]): Promise<ChaosHost> {
  const chaosHost = new ChaosHost('deploy', nodes);
  const created = await chaosHost.create({ diskBytes: 16 << 20, waitMs: 50_000 });
  t.teardown(async () => created[Symbol.asyncDispose]());
  return chaosHost;
}

/** Passes a message through the cluster, then stops all processes cleanly. */
async function verifyDeployment(
  t: ExecutionContext,
  containers: Containers,
  { node, namesrv, processes }: { node: string; namesrv: string; processes: readonly ChildProcess[] },
): Promise<void> {
  const env = { FLOTILLA_NAMESRV: namesrv };
  const run = (...args: readonly string[]): Promise<string> => containers.flotilla({ node, args, env });
  await run('cluster', 'health', '--wait', '50s');
  await run('topic', 'create', 'orders');
  await run('produce', 'orders', 'hello');
  t.is(await run('consume', 'orders', '-g', 'billing', '-o', 'body'), 'hello\n');
  for (const child of processes) child.kill('SIGTERM');
  await Promise.all(processes.map(async (child) => child.exitCode ?? once(child, 'exit')));
  t.deepEqual(
    processes.map(({ exitCode }) => exitCode),
    processes.map(() => 0),
  );
}

/** The node whose network all processes of the compose file share. */
const machine = 'machine';
const composeFile = z.object({
  services: z.record(
    z.string(),
    z.object({
      command: z.array(z.string()),
      environment: z.record(z.string(), z.string()),
      healthcheck: z.object({ test: z.array(z.string()) }),
      read_only: z.literal(true),
    }),
  ),
});

interface Running {
  readonly container: Container;
  readonly process: ChildProcess;
}

const statuses = z.array(z.object({ name: z.string(), role: z.string().nullable(), reachable: z.boolean() }));

/** Runs the routine operator commands from the documentation. Returns the processes that are running afterwards. */
async function operate(
  t: ExecutionContext,
  containers: Containers,
  running: readonly Running[],
): Promise<readonly ChildProcess[]> {
  // The user has no home directory, and commands find the NameServer without any options.
  const run = (...args: readonly string[]): Promise<string> =>
    containers.flotilla({ node: machine, args, env: {} });
  const consume = (): Promise<string> => run('consume', 'payments', '-g', 'billing', '-o', 'body');
  const brokers = async (): Promise<z.infer<typeof statuses>> =>
    statuses.parse(JSON.parse(await run('cluster', 'status', '--json')));
  await run('cluster', 'health', '--wait', '50s');
  await run('topic', 'create', 'payments');
  await run('produce', 'payments', 'paid', '--key', 'order-17');
  t.is(await consume(), 'paid\n');

  const id = (await run('message', 'search', 'payments', '--key', 'order-17', '-o', 'name')).trim();
  t.regex(
    await run('message', 'trace', id),
    /stored[\s\S]*synced on a majority[\s\S]*delivered[\s\S]*acknowledged/,
  );
  await run('group', 'reset', 'billing', '--topic', 'payments', '--to', '1h', '--yes');
  t.is(await consume(), 'paid\n', 'again');

  const leader = (await brokers()).find(({ role }) => role === 'leader')?.name ?? '';
  const lost = running.find(({ container }) => container.env['FLOTILLA_NAME'] === leader);
  if (lost === undefined) throw new Error(`${leader} runs`);
  lost.process.kill('SIGKILL');
  await once(lost.process, 'exit');
  await within(
    60_000,
    async () => (await brokers()).some(({ role }) => role === 'leader'),
    'another broker leads',
  );
  t.deepEqual(
    (await brokers()).filter(({ reachable }) => !reachable).map(({ name }) => name),
    [leader],
    'an unresponsive process is still listed',
  );
  // Each start has an empty disk.
  const env = { ...lost.container.env, FLOTILLA_RAFT__JOIN: 'true' };
  const fresh = containers.start({ ...lost.container, env });
  await run('cluster', 'replace', leader, leader, lost.container.env['FLOTILLA_PEER_LISTEN'] ?? '', '--yes');
  await run('cluster', 'health', '--wait', '60s');
  return running.map(({ process }) => (process === lost.process ? fresh : process));
}

needsTest('the processes of the compose file become a cluster that can be operated', host, async (t) => {
  t.timeout(300_000);
  const network = await makeHost(t, [machine]);
  const containers = new Containers(t, network);
  const { services } = composeFile.parse(parse(read('compose.yaml'), { merge: true }));
  const running = Object.values(services).map((service) => {
    const container: Container = {
      node: machine,
      args: service.command,
      env: { ...service.environment, ...small },
    };
    return { container, health: service.healthcheck.test.slice(2), process: containers.start(container) };
  });
  t.is(running.length, 5);
  for (const { container, health } of running)
    await within(
      120_000,
      () =>
        containers.run(container, [process.execPath, ...health]).then(
          () => true,
          () => false,
        ),
      `${container.env['FLOTILLA_NAME'] ?? 'a NameServer'} is healthy`,
    );
  const processes = await operate(t, containers, running);
  await verifyDeployment(t, containers, { node: machine, namesrv: '127.0.0.1:9876', processes });
});

const kustomization = z.object({ configMapGenerator: z.tuple([z.object({ files: z.array(z.string()) })]) });

needsTest('the Kubernetes pods become a healthy cluster', host, async (t) => {
  t.timeout(300_000);
  const [{ files }] = kustomization.parse(parse(read('kubernetes', 'kustomization.yaml'))).configMapGenerator;
  const configs = files.map((file): [string, string] => {
    const [name = '', source = name] = file.split('=');
    return [name, read('kubernetes', source)];
  });
  const configMap = { kind: 'ConfigMap', metadata: { name: 'config' }, data: Object.fromEntries(configs) };
  const manifests = [
    read('kubernetes', 'namesrv.yaml'),
    read('kubernetes', 'brokers.yaml'),
    JSON.stringify(configMap),
  ];
  const network = await makeHost(t, ['n0', 'n1', 'n2', 'n3', 'n4']);
  const pods = new Pods(t, network, {
    manifests: manifests.join('\n---\n'),
    volumes: new Volumes(t),
    env: small,
  });
  t.deepEqual(pods.names, ['namesrv-0', 'namesrv-1', 'broker-0', 'broker-1', 'broker-2']);
  const processes = pods.start();
  await pods.waitForProbes(pods.names);
  await verifyDeployment(t, pods.containers, {
    node: clients,
    namesrv: 'flotilla.flotilla.svc:9876',
    processes,
  });
});

test('the systemd units start their commands with valid configurations', async (t) => {
  for (const kind of ['broker', 'namesrv']) {
    const start = /^ExecStart=\/opt\/flotilla\/node_modules\/\.bin\/flotilla (.*)$/m.exec(
      read('systemd', `flotilla-${kind}.service`),
    );
    t.is(start?.[1], `${kind} start -c /etc/flotilla/${kind}.yaml`);
    const file = join(folder, 'systemd', `${kind}.yaml`);
    const { code, stderr } = await flotilla(['config', 'validate', kind, '-c', file, '--keys-only']);
    t.is(code, 0, stderr);
  }
});
