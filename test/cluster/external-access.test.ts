import { execFile, execFileSync, fork, spawn, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import type { LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { splitAddress } from '../../src/net/address.ts';
import { hostHas } from '../chaos/host/host-facts.ts';
import type { Run } from '../cli/flotilla.ts';
import { soon, within } from '../support/wait.ts';
import type { ExternalReport, ExternalRun } from './external-run.ts';
import { startTlsCluster } from './tls-cluster.ts';

/** The load balancer's address. It exists only in the clients' network namespace, so a fixed port is safe. */
const address = '127.0.0.1:7000';
const namespace = `flotilla-external-${process.pid}`;
const enter = [`--net=/run/netns/${namespace}`, process.execPath];
const fileOf = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

function missing(): string | undefined {
  if (spawnSync('haproxy', ['-v']).status !== 0) return 'HAProxy is not installed';
  if (!hostHas('namespaces')) return 'network namespaces need root and iproute2';
  return undefined;
}

/** Creates a network namespace that has only its own loopback interface, so the brokers are unreachable from it. */
function createNamespace(t: ExecutionContext): void {
  execFileSync('ip', ['netns', 'add', namespace]);
  t.teardown(() => void execFileSync('ip', ['netns', 'del', namespace]));
  execFileSync('ip', ['-n', namespace, 'link', 'set', 'lo', 'up']);
}

/** Starts HAProxy with the settings of docs/operations/external-access.md. All connections go to the first ready broker. */
function startHaproxy(t: ExecutionContext, dir: string, brokers: readonly LocalBroker[]): void {
  const manual = readFileSync(fileOf('../../../docs/operations/external-access.md'), 'utf8');
  const [, defaults = ''] = /```haproxy\n(defaults\n.*?)\nlisten/s.exec(manual) ?? [];
  const servers = brokers.map(
    ({ name, clientAddress, adminAddress }) =>
      `server ${name} ${clientAddress} check port ${splitAddress(adminAddress).port} maxconn 100`,
  );
  const lines = [defaults, 'listen flotilla', `bind ${address} namespace ${namespace}`, 'balance first'];
  const file = join(dir, 'haproxy.cfg');
  writeFileSync(file, [...lines, ...servers, ''].join('\n'));
  const haproxy = spawn('haproxy', ['-db', '-q', '-n', '200', '-f', file], { stdio: 'inherit' });
  t.teardown(() => haproxy.kill('SIGKILL'));
}

const reason = missing();
const title = 'clients in another network namespace lose nothing through HAProxy when the leader is killed';

(reason === undefined ? test : test.skip)(
  reason === undefined ? title : `${title} (${reason})`,
  async (t) => {
    t.timeout(300_000);
    const leader = 'broker-0';
    const { cluster, dir, caFile, adminFile, run } = await startTlsCluster(t, {
      processes: [leader],
      sets: [`classic.address=${address}`],
    });
    const outside = (...args: string[]): Promise<Run> =>
      new Promise((resolve) => {
        const flags = ['--namesrv', address, '--ca', caFile, '--credentials', adminFile];
        const words = [...enter, fileOf('../../src/cli/main.js'), ...args, ...flags];
        const child = execFile('nsenter', words, (_, stdout, stderr) =>
          resolve({ code: child.exitCode, stdout, stderr }),
        );
      });
    const succeeds = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await outside(...args);
      t.is(code, 0, `${args.join(' ')}: ${stdout}${stderr}`);
      return stdout;
    };
    createNamespace(t);
    startHaproxy(t, dir, cluster.brokers);
    await succeeds('cluster', 'health', '--wait', '60s');
    // The leader also holds all connections, which is the worst case for the clients.
    await succeeds('cluster', 'transfer-leader', '--to', leader);

    const [accessKey = '', secretKey = ''] = readFileSync(adminFile, 'utf8').split(':');
    const task: ExternalRun = {
      address: address.replace('127.0.0.1', 'localhost'),
      ca: readFileSync(caFile, 'utf8'),
      credentials: { accessKey, secretKey },
    };
    const env = { PATH: process.env['PATH'], GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: caFile, HOME: dir };
    const clients = fork(fileOf('external-run.js'), { execPath: 'nsenter', execArgv: enter, env });
    t.teardown(() => clients.kill('SIGKILL'));
    const next = (what: string): Promise<ExternalReport> => {
      const report = new Promise<ExternalReport>((resolve, reject) => {
        clients.once('message', resolve).once('disconnect', () => reject(new Error('the clients failed')));
      });
      return soon(report, 150_000, what);
    };
    clients.send(task);
    await next('the first sends');
    await cluster.kill(leader);
    clients.send('killed');
    const report = await next('the remaining sends and deliveries');
    if (report.kind !== 'done') throw new Error(`unexpected report: ${report.kind}`);
    t.log(JSON.stringify(report.results));
    t.like(report.results, { sdk: { failed: 0 } });
    for (const [name, { lost }] of Object.entries(report.results)) t.deepEqual(lost, [], name);

    const isNoticed = async (): Promise<boolean> => {
      const { stdout } = await run('cluster', 'health');
      return stdout.includes('does not respond to the leader') && !stdout.includes('critical');
    };
    await within(60_000, isNoticed, 'the new leader reports the dead broker');
    const degraded = await outside('cluster', 'health');
    t.regex(degraded.stdout, /warning.*"broker-0" does not respond to the leader/);
    t.notRegex(degraded.stdout, /critical|recover/);
    await succeeds('backup', 'create', join(dir, 'backup'));
  },
);
