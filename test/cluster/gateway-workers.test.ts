// Needs real processes, because it sends signals to a broker, to its workers and to their process group.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { freeze } from '../../chaos/host/process/freeze.ts';
import { isWorker, signalEach, startedWorkers, workersOf } from '../../chaos/host/process/workers.ts';
import { RawClient } from '../fronts/mqtt/raw-client.ts';
import { freePort } from '../support/free-port.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';

const program = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url));
const waitMs = 60_000;
const logLine = z.looseObject({ broker: z.literal('a'), msg: z.string() });
const device = {
  clientId: 'device',
  clean: false,
  properties: { sessionExpiryInterval: 3600 },
} as const;

interface BrokerProcess {
  readonly pid: number;
  readonly output: { stdout: string; stderr: string };
  /** Resolves with the exit code and the signal. */
  readonly exit: Promise<unknown[]>;
  /** Waits until two workers are available for clients, and returns their process ids. */
  workers(): Promise<readonly number[]>;
}

/** Returns the MQTT address of a broker with two workers, and a function that starts the broker in its own process group. */
async function planBroker(
  t: ExecutionContext,
): Promise<{ mqtt: string; start: () => Promise<BrokerProcess> }> {
  const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
  const [client, peer, admin, mqtt] = [await address(), await address(), await address(), await address()];
  const sets = [
    'gateway.workers=2',
    `mqtt.listen=${mqtt}`,
    'commitLog.segmentBytes=16MiB',
    'commitLog.disk.ballastBytes=1MiB',
  ];
  const args = [
    [program, 'broker', 'start', '--cluster', 'test', '--group', 'g0', '--name', 'a'],
    ['--data-dir', tempDir(t), '--member', `a=${peer},${client}`],
    ['--listen', client, '--peer-listen', peer, '--admin-listen', admin],
    ...sets.map((set) => ['--set', set]),
  ].flat();
  const isReady = (): Promise<boolean> =>
    fetch(`http://${admin}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
  async function start(): Promise<BrokerProcess> {
    const broker = spawnBroker(t, args);
    await within(waitMs, isReady, () => `the broker is ready: ${JSON.stringify(broker.output)}`);
    return broker;
  }
  return { mqtt, start };
}

function spawnBroker(t: ExecutionContext, args: readonly string[]): BrokerProcess {
  const child = spawn(process.execPath, [...args, '--until-stdin-ends'], { detached: true });
  const { pid = Number.NaN } = child;
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text));
  const exit = once(child, 'exit');
  t.teardown(async () => {
    child.kill('SIGKILL');
    await exit;
    signalEach(startedWorkers(output.stdout).filter(isWorker), 'SIGKILL');
  });
  const available = (): readonly number[] =>
    workersOf(pid).filter((worker) => startedWorkers(output.stdout).includes(worker));
  async function workers(): Promise<readonly number[]> {
    await within(waitMs, () => available().length === 2, 'two workers are available');
    return available();
  }
  return { pid, output, exit, workers };
}

/** Publishes a message to the client's own subscription, and acknowledges the delivery. Returns the delivered payload. */
async function echo(client: RawClient, payload: string): Promise<string> {
  client.send({ cmd: 'publish', topic: 'alarms', payload, qos: 1, messageId: 2, dup: false, retain: false });
  const packets = [await client.read(), await client.read()];
  const delivery = packets.find((packet) => packet?.cmd === 'publish');
  client.send({ cmd: 'puback', messageId: delivery?.messageId ?? 0 }, { cmd: 'pingreq' });
  await client.next('pingresp');
  return String(delivery?.payload);
}

(process.platform === 'linux' ? test.serial : test.skip)(
  'a broker replaces killed workers, drains them after SIGTERM, logs for them, and is not outlived by them',
  async (t) => {
    const { mqtt, start } = await planBroker(t);
    const first = await start();
    const killed = await first.workers();
    const before = new RawClient(t, mqtt);
    await before.connect(device);
    before.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'alarms', qos: 1 }] });
    await before.next('suback');

    signalEach(killed, 'SIGKILL');
    t.deepEqual(await before.closed(), [], 'the connection ends with its worker');
    await within(waitMs, () => !killed.some(isWorker), 'the killed workers have exited');
    const replacements = await first.workers();
    const after = new RawClient(t, mqtt);
    t.like(await after.connect(device), { sessionPresent: true });
    t.is(await echo(after, 'one'), 'one');

    const careless = new RawClient(t, mqtt);
    await careless.connect({ clientId: 'careless' });
    careless.socket.destroy();
    await within(waitMs, () => first.output.stdout.includes('"careless"'), 'a worker logs a warning');

    t.is(await echo(after, 'two'), 'two');
    process.kill(-first.pid, 'SIGTERM');
    t.like(await after.closed(), [{ cmd: 'disconnect', reasonCode: 0x8b }]);
    t.deepEqual(await first.exit, [0, null]);
    t.false(replacements.some(isWorker));
    await within(waitMs, () => first.output.stdout.includes('broker stopped'), 'the log is complete');
    const lines = first.output.stdout
      .trimEnd()
      .split('\n')
      .map((line) => logLine.parse(JSON.parse(line)));
    t.is(typeof lines.find((line) => line['clientId'] === 'careless')?.['worker'], 'number');
    t.is(lines.filter(({ msg }) => msg.startsWith('a gateway worker')).length, killed.length);
    t.is(first.output.stderr, '');

    const second = await start();
    const workers = await second.workers();
    const resumed = new RawClient(t, mqtt);
    t.like(await resumed.connect(device), { sessionPresent: true });
    t.is(await echo(resumed, 'three'), 'three', 'no acknowledged message is delivered again');

    for (const worker of workers.slice(1)) await freeze(worker, { inFlight: false });
    process.kill(second.pid, 'SIGKILL');
    await within(waitMs, () => !workers.some(isWorker), 'the running and the stopped worker have exited');
  },
);
