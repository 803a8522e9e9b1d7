import { join } from 'node:path';
import { ResourceStack } from '../../../lifecycle/resource-stack.ts';
import { exitCodes } from '../../shared/exit-codes.ts';
import { note, print, printLines } from '../../shared/format.ts';
import { count } from '../../shared/table.ts';
import { readVersion } from '../../../runtime/version.ts';
import { clusterLines } from '../describe.ts';
import { LocalCluster } from '../../../local-cluster/local-cluster.ts';
import { smallSegmentBytes } from '../../../local-cluster/options.ts';
import { stopRequested } from '../stop.ts';
import type { DemoClient } from './client.ts';
import { Ledger } from './ledger.ts';
import { seededRandom } from './random.ts';
import { leaveSoon, startRocketmqClient } from './rocketmq-client.ts';
import { startSdkClient } from './sdk-client.ts';
import { playFaults } from './scenario.ts';
import { Timeline } from './timeline.ts';
import { consume, drain, produce } from './traffic.ts';
import { judge, sentence, summary, type Verdict } from './verdict.ts';

interface DemoFlags {
  /** Number of brokers per broker group. */
  readonly brokers: 3 | 5;
  /** Number of broker groups. */
  readonly groups: number;
  /** The send rate in messages per second. */
  readonly rate: number;
  /** How long to send, in milliseconds. */
  readonly duration: number;
  /**
   * The number of messages to send.
   * @default `rate` multiplied by `duration` in seconds
   */
  readonly messages?: number | undefined;
  /**
   * The random seed, which determines the message sizes and when the leader is killed.
   * @default a random number
   */
  readonly seed?: number | undefined;
  readonly client: 'sdk' | 'rocketmq';
  readonly keepData: boolean;
  readonly json: boolean;
}

type DemoOptions = DemoFlags & { readonly messages: number; readonly seed: number };

const TOPIC = 'orders';
const GROUP = 'demo';
const CONSUMERS = 3;
const QUEUES = 8;
const DRAIN_MS = 30_000;
const BODY_BYTES = [64, 512] as const;

interface Run {
  readonly options: DemoOptions;
  readonly cluster: LocalCluster;
  readonly timeline: Timeline;
  readonly signal: AbortSignal;
}

/**
 * Sends and receives messages while the leader is killed and restarted. Then waits for the consumers to receive the remaining
 * messages, and returns the verdict.
 */
async function runLoad(run: Run, client: DemoClient): Promise<Verdict> {
  const { options, cluster, timeline } = run;
  const ledger = new Ledger();
  const random = seededRandom(options.seed);
  const [least, most] = BODY_BYTES;
  const loadMs = (options.messages / options.rate) * 1000;
  const killAtMs = loadMs * (0.25 + random() * 0.1);
  const end = new AbortController();
  const signal = AbortSignal.any([run.signal, end.signal]);
  const consuming = consume(ledger, client, signal);
  const producing = produce(ledger, {
    client,
    rate: options.rate,
    messages: options.messages,
    bodyBytes: () => least + Math.floor(random() * (most - least)),
    signal,
  });
  try {
    const plan = { killAtMs, restartAtMs: loadMs * 0.65 };
    const [failover] = await Promise.all([
      playFaults({ cluster, ledger, timeline, signal }, plan),
      producing,
    ]);
    await drain(ledger, DRAIN_MS, run.signal);
    const { brokers, groups, seed, rate: ratePerSecond } = options;
    const durationMs = Math.round(timeline.seconds * 1000);
    return judge(ledger, {
      version: readVersion(),
      seed,
      brokers,
      groups,
      ratePerSecond,
      failover,
      durationMs,
    });
  } finally {
    end.abort();
    await Promise.allSettled([producing, consuming]);
  }
}

async function play(options: DemoOptions, signal: AbortSignal): Promise<Verdict> {
  const timeline = new Timeline(options.json ? note : print);
  timeline.plain(`flotilla ${readVersion()}  local cluster (not for production)`);
  await using resources = new ResourceStack();
  const { brokers, groups, keepData } = options;
  const cluster = resources.use(
    await LocalCluster.start({
      brokers,
      groups,
      keepData,
      wellKnownPorts: true,
      segmentBytes: smallSegmentBytes,
      signal,
    }),
  );
  signal.throwIfAborted();
  await cluster.createTopic({ name: TOPIC, queues: QUEUES });
  for (const line of await clusterLines(cluster)) timeline.plain(line);
  const start = options.client === 'sdk' ? startSdkClient : startRocketmqClient;
  const client = resources.use(
    await start({
      namesrvAddresses: cluster.namesrvAddresses,
      topic: TOPIC,
      group: GROUP,
      consumers: CONSUMERS,
      logFile: join(cluster.dataDir, 'client.log'),
    }),
  );
  timeline.plain(
    `  sending ${count(options.rate)} msg/s to "${TOPIC}", ${CONSUMERS} consumers in group "${GROUP}", ` +
      `${client.name}, seed ${options.seed}`,
  );
  const verdict = await runLoad({ options, cluster, timeline, signal }, client);
  timeline.event(summary(verdict));
  if (keepData) timeline.plain(`  data and logs kept in ${cluster.dataDir}`);
  return verdict;
}

/** Runs the demo. Sets the exit code to 4 if the run fails, or to 130 if it is interrupted. */
export async function runDemo(flags: DemoFlags): Promise<void> {
  const {
    messages = Math.max(1, Math.round((flags.duration / 1000) * flags.rate)),
    seed = Math.floor(Math.random() * 2 ** 32),
  } = flags;
  const signal = stopRequested();
  signal.addEventListener('abort', () =>
    note('interrupted: stopping the cluster (press Ctrl-C again to exit immediately)'),
  );
  let verdict: Verdict;
  try {
    verdict = await play({ ...flags, messages, seed }, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
    process.exitCode = exitCodes.interrupted;
    return;
  } finally {
    if (flags.client === 'rocketmq') leaveSoon();
  }
  if (flags.json) printLines(JSON.stringify(verdict, undefined, 2));
  else
    print(
      `result: ${verdict.result.toUpperCase()}  ${sentence(verdict)}     next: flotilla dev (keep a cluster running)`,
    );
  if (verdict.result === 'fail') process.exitCode = exitCodes.negative;
}
