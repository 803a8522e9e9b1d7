import { randomBytes } from 'node:crypto';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import type { LocalBroker, LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { startCluster } from './cluster.ts';
import { Fleet } from './fleet.ts';
import { applyLoad, loadTopics, recovers, recoveryTopic } from './load.ts';
import { describeMemory, mebibytes, MemoryWatch } from './memory-watch.ts';
import type { Options } from './options.ts';
import { roundTrips, type RoundTrips } from './round-trips.ts';

const progressMs = 5000;

interface Run {
  readonly options: Options;
  readonly cluster: LocalCluster;
  /** The broker to which the clients connect. */
  readonly target: LocalBroker;
  readonly body: Buffer;
  readonly signal: AbortSignal;
}

/** Runs the load and prints each check. A failed check sets the exit code. */
export async function run(options: Options, stop: AbortController): Promise<void> {
  await using resources = new ResourceStack();
  const cluster = await startCluster(options, resources);
  using watch = new MemoryWatch(cluster, (reason) => stop.abort(reason));
  const leader = await cluster.leader();
  const target = cluster.brokers.find(({ name }) => (name === leader) === (options.target === 'leader'));
  if (target === undefined) throw new Error(`the cluster has no ${options.target}`);
  const before = await leadership(cluster);
  console.log(`The leader is ${before}, and the clients connect to ${target.name}.`);
  const context = { options, cluster, target, body: randomBytes(options.size), signal: stop.signal };
  try {
    await checkLoad(context);
    await checkRecovery(context);
    const after = await leadership(cluster);
    check(after === before, `the leader is ${after}`);
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  }
  check(!stop.signal.aborted, String(stop.signal.reason ?? 'all brokers survived'));
  for (const [name, bytes] of watch.peaks)
    check(bytes < options.memory, `${name} had a peak RSS of ${mebibytes(bytes)} MiB`);
  console.log(`The host's TCP buffers peaked at ${mebibytes(watch.peakSocketBytes)} MiB.`);
}

async function checkLoad({ options, cluster, target, body, signal }: Run): Promise<void> {
  await using resources = new ResourceStack();
  const fleets = options.protocols.map((name) => resources.use(new Fleet(name, target, body)));
  const topics = fleets.flatMap((fleet) => [...loadTopics(fleet, options), recoveryTopic(fleet)]);
  await Promise.all(
    ['small', ...topics].map((name) => cluster.createTopic({ name, type: 'MIXED', queues: 1 })),
  );
  const timer = setInterval(() => void printProgress(target, fleets), progressMs);
  resources.defer(() => clearInterval(timer));
  const ended = new AbortController();
  const [small] = await Promise.all([
    roundTrips(target.clientAddress, 'small', randomBytes(128), ended.signal),
    applyLoad(fleets, target.clientAddress, options, signal).finally(() => ended.abort()),
  ]);
  for (const fleet of fleets) checkProgress(fleet, options);
  checkSmallMessages(small);
}

function checkProgress(
  { name, completed: { send, receive }, failures }: Fleet,
  { only, topics }: Options,
): void {
  const sentAtFullSpeed = only === 'senders' ? 0 : topics;
  const isOk = (only === 'receivers' || send > sentAtFullSpeed) && (only === 'senders' || receive > 0);
  check(isOk, `${name} clients sent ${send} and received ${receive} large messages`);
  for (const [reason, count] of failures) console.log(`          ${count} x ${reason}`);
}

function checkSmallMessages({ durationsMs, errors }: RoundTrips): void {
  const times = `median ${durationsMs[durationsMs.length >> 1] ?? '-'} ms, maximum ${durationsMs.at(-1) ?? '-'} ms`;
  check(
    durationsMs.length > 0 && errors.length === 0,
    `${durationsMs.length} round trips of a small message succeeded (${times}) and ${errors.length} failed`,
  );
  for (const error of new Set(errors)) console.log(`          ${error}`);
}

async function checkRecovery({ options, target, body, signal }: Run): Promise<void> {
  await Promise.all(
    options.protocols.map(async (name) => {
      using fleet = new Fleet(name, target, body);
      check(await recovers(fleet, signal), `new ${name} clients exchange a large message after the load`);
    }),
  );
  console.log(await describeMemory(target));
}

async function leadership(cluster: LocalCluster): Promise<string> {
  const leader = await cluster.leader({ timeoutMs: 10_000 });
  return `${leader} in term ${Math.max(...(await cluster.statuses()).map(({ term }) => term))}`;
}

async function printProgress(target: LocalBroker, fleets: readonly Fleet[]): Promise<void> {
  const [sent, received] = (['send', 'receive'] as const).map((role) =>
    fleets.reduce((sum, { completed }) => sum + completed[role], 0),
  );
  console.log(
    `${Math.round(process.uptime())} s: sent ${sent}, received ${received}; ${await describeMemory(target)}`,
  );
}

function check(isOk: boolean, text: string): void {
  console.log(`${isOk ? 'ok    ' : 'FAILED'}  ${text}`);
  if (!isOk) process.exitCode = 4;
}
