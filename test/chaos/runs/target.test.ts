import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { MessageStamp, messageIdOf } from '../../../chaos/client/messages.ts';
import { UnaryPath } from '../../../chaos/client/unary-path.ts';
import { RunRandom } from '../../../chaos/history/random.ts';
import { readHistory } from '../../../chaos/history/reader.ts';
import { ForeignDeployment } from '../../../chaos/live/deployment/foreign.ts';
import { survey } from '../../../chaos/live/deployment/foreign/survey.ts';
import { waitFor } from '../../../chaos/host/wait.ts';
import { clusterDialer } from '../../../src/cli/shared/cluster-client.ts';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import type { Dialer } from '../../../src/net/dialer.ts';
import { SupervisedCluster } from './supervisor.ts';

const main = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url));
const testTimeoutMs = 120_000;
let target: SupervisedCluster;

test.before(async () => {
  target = await SupervisedCluster.start();
});

test.after.always(async () => {
  await target[Symbol.asyncDispose]();
});

interface Run {
  readonly child: ChildProcess;
  readonly outDir: string;
  /** What it has printed so far. */
  readonly output: () => string;
  /** Its exit code. */
  readonly ended: Promise<unknown>;
}

/** Runs `flotilla chaos run --target` with these faults, each a line of the file. */
async function run(name: string, faults: readonly string[], flags: string): Promise<Run> {
  const file = join(target.folder, `${name}.yaml`);
  const outDir = join(target.folder, name);
  const head = [
    `namesrv: [${target.cluster.namesrvAddresses.join()}]`,
    'credentials: admin.key',
    'ca: ca.crt',
  ];
  await writeFile(file, [...head, 'faults:', ...faults.map((fault) => `  ${fault}`)].join('\n'));
  const args = ['chaos', 'run', '--target', file, '--out', outDir, '--rate', '50', ...flags.split(' ')];
  const child = spawn(process.execPath, [main, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  const text: string[] = [];
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (part: string) => text.push(part));
  const ended = once(child, 'close').then(([code]: unknown[]) => code);
  return { child, outDir, output: () => text.join(''), ended };
}

const kill = (): string =>
  `kill: { inject: "${target.command('kill')}", heal: "${target.command('start')}" }`;
const pause = (): string =>
  `pause: { inject: "${target.command('pause')}", heal: "${target.command('resume')}" }`;

function dialer(): Dialer {
  const { folder } = target;
  return clusterDialer({ credentials: join(folder, 'admin.key'), ca: join(folder, 'ca.crt') });
}

/** Stores messages of its own until aborted. */
async function othersWrite(signal: AbortSignal): Promise<void> {
  const [broker] = target.cluster.brokers;
  if (broker === undefined) throw new Error('a cluster without brokers');
  using admin = new AdminClient({ addresses: target.cluster.namesrvAddresses, dialer: dialer() });
  await admin.createTopic({ name: 'orders', queues: 1, type: 'NORMAL', permission: 'READ_WRITE' });
  const port = { name: broker.name, address: broker.clientAddress, dialer: dialer() };
  await using path = new UnaryPath(port, 'somebody', new MessageStamp('orders', 64));
  for (let n = 0; !signal.aborted; n++) {
    await path.send([messageIdOf('other', n)], 1_000);
    await sleep(10);
  }
}

async function topics(): Promise<readonly string[]> {
  using admin = new AdminClient({ addresses: target.cluster.namesrvAddresses, dialer: dialer() });
  return (await admin.listTopics()).map(({ name }) => name);
}

test.serial('a run breaks an existing cluster by commands, judges it and leaves it as it was', async (t) => {
  t.timeout(testTimeoutMs);
  const flags = '--faults kill:leader --workload plain --duration 3 --min-faults 1 --yes';
  const others = new AbortController();
  const written = othersWrite(others.signal);
  const { outDir, output, ended } = await run('kill', [kill()], flags);
  t.is(await ended, 0, output());
  t.regex(output(), /^verdict {2}valid$/m);
  others.abort();
  await written;
  const events = await readHistory(join(outDir, 'history.ndjson'));
  const faults = events.filter(({ f, ph }) => f === 'nemesis' && ph === 'ok');
  t.true(faults.length > 0 && faults.every(({ r }) => r?.effective === true));
  t.is(target.requests.filter((line) => line.startsWith('kill')).length, faults.length);
  t.deepEqual(await topics(), ['orders']);
});

test.serial('the effect of a fault is measured, whatever its commands return', async (t) => {
  t.timeout(testTimeoutMs);
  using admin = new AdminClient({ addresses: target.cluster.namesrvAddresses, dialer: dialer() });
  const { places } = await survey({ brokers: undefined }, { admin, dialer: dialer() });
  const nothing = { inject: 'true', heal: 'true' };
  await using deployment = await ForeignDeployment.open({
    places,
    admin,
    target: {
      folder: target.folder,
      timeout: 10_000,
      faults: {
        kill: nothing,
        pause: { inject: target.command('pause'), heal: target.command('resume') },
        stain: { inject: 'touch {name}.stain', heal: 'rm {name}.stain', check: 'test -e {name}.stain' },
        idle: { ...nothing, check: 'false' },
        unchecked: nothing,
      },
    },
    outDir: target.folder,
    log: t.log,
  });
  const effects: Record<string, boolean> = {};
  for (const [name, builder] of deployment.faults) {
    const cast = { victim: 'broker-0', others: [], leader: 'broker-0', random: new RunRandom(1) };
    const injected = await builder(cast).inject();
    effects[name] = (await injected.effect()).effective;
    await injected.heal();
  }
  t.deepEqual(effects, { kill: false, pause: true, stain: true, idle: false, unchecked: false });
  t.deepEqual(deployment.unmeasuredFaults, ['unchecked']);
});

test.serial('a kill command that ends with 0 and kills no process makes the run invalid', async (t) => {
  t.timeout(testTimeoutMs);
  const { output, ended } = await run(
    'nothing',
    ['kill: { inject: "true", heal: "true" }'],
    '--profile kill-leader --without pause --workload plain --duration 1 --yes',
  );
  t.is(await ended, 1, output());
  t.regex(output(), /NO EFFECT, broker-\d still responds/);
  t.regex(output(), /only 0 of at least 3 faults took effect/);
  t.regex(output(), /^verdict {2}invalid run$/m);
});

test.serial('a run that is interrupted twice leaves a complete cluster behind', async (t) => {
  t.timeout(testTimeoutMs);
  target.requests.length = 0;
  const { child, output, ended } = await run(
    'interrupt',
    [pause()],
    '--faults pause:leader --workload plain --duration 60 --yes',
  );
  await waitFor('a paused broker', async () => target.requests[0], { timeoutMs: testTimeoutMs });
  child.kill('SIGINT');
  await waitFor('the interrupt message', async () => output().includes('interrupted:'), {
    timeoutMs: testTimeoutMs,
  });
  // A second signal that came sooner would count as the same interrupt.
  await sleep(400);
  child.kill('SIGINT');
  t.is(await ended, 130, output());
  const [paused = ''] = target.requests;
  t.deepEqual(target.requests, [paused, paused.replace('pause', 'resume')]);
  await target.cluster.waitReady();
  t.deepEqual(await topics(), ['orders']);
});

test.serial('a fault that cannot be healed is named and does not count against the cluster', async (t) => {
  t.timeout(testTimeoutMs);
  const { output, ended } = await run(
    'broken-heal',
    [
      'stain: { inject: "touch stain-{name}", heal: "echo no key fits >&2; exit 7", check: "test -e stain-{name}" }',
    ],
    '--faults stain --workload plain --duration 1 --min-faults 1 --yes',
  );
  t.is(await ended, 1, output());
  t.regex(output(), /`echo no key fits >&2; exit 7` ended with 7: no key fits/);
  t.regex(output(), /NOT HEALED: stain of broker-\d; run manually: echo no key fits >&2; exit 7/);
  t.regex(output(), /^verdict {2}invalid run$/m);
});

test.serial(
  'no run begins without consent, without the faults of its profile, or while a broker is down',
  async (t) => {
    t.timeout(testTimeoutMs);
    target.requests.length = 0;
    const refusal = async (flags: string): Promise<string> => {
      const { output, ended } = await run('refused', [kill()], flags);
      const code = await ended;
      return `${String(code)} ${output()}`;
    };
    t.regex(await refusal('--profile kill-all'), /^2 [^]*cannot ask for confirmation without a terminal/);
    t.regex(
      await refusal('--profile pause-leader --yes'),
      /^2 [^]*features that the target lacks: the fault pause/,
    );
    await target.cluster.kill('broker-1');
    t.regex(await refusal('--profile kill-all --yes'), /^1 [^]*nothing was changed/);
    target.cluster.restart('broker-1');
    t.deepEqual(target.requests, []);
  },
);
