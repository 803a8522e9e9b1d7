import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { uses } from '../runner/threads.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));

/** `npm test` runs the core suite, and `npm run test:NAME` runs each of the others. */
export const suites = ['core', 'integration', 'smoke', 'system', 'simulation'] as const;
type Suite = (typeof suites)[number];

/** Test files that one ava process runs. The exclusive stage runs first, then the paired stage, and then the others together. */
interface Stage {
  readonly name: 'exclusive' | 'paired' | 'shared' | 'serial' | 'background';
  readonly files: readonly string[];
  /** The number of threads that run at the same time. */
  readonly concurrency: number;
  /** How many files may share a thread. */
  readonly filesPerThread: number;
}

/** Simulations depend on no real clock, so they can run beside any other test. */
const background = /^test\/(chaos\/sim|raft\/search)\//;

/** The first pattern that matches a file decides its suite. */
const patterns: readonly (readonly [Suite, RegExp])[] = [
  ['smoke', /^test\/conformance\//],
  ['smoke', /^test\/cluster\/(secure|two-groups|upgrade|upgrade-from-format-\d+)\.test/],
  ['smoke', /^test\/(cli\/tutorial|chaos\/(runs|sim)\/smoke)\.test/],
  ['simulation', background],
  ['system', /\.long\.test\.ts$|^test\/(cluster|deploy|chaos\/(host|runs)|cli\/(local|service))\//],
  ['integration', /^test\/(broker\/(time-series|workers)|model\/filter|proto\/(admin|remoting))/],
  // These files would take about a quarter of the core suite's CPU time.
  ['integration', /^test\/(store\/(fifo-model|message-groups\/model)|broker\/archive\/local-copies)\.test/],
  ['integration', /^test\/commitlog\/(backup-generations|damaged-start|floor|repair|tail-recovery)\.test/],
  [
    'core',
    /^test\/(raft|commitlog|store|gateway\/(forward|operations)|broker|namesrv|contracts|scenarios|failover)\//,
  ],
  ['core', /^test\/(bytes|config|errors|metrics|model|net|proto|runtime|tidy)\//],
];

const startsProcesses = /'node:child_process'|\bLocalCluster\.start\b|\bLocalDeployment\b/;
const needsBrowser = /from 'playwright-core'/;

/** These tests judge outage times, or need both cores to keep a loaded cluster responsive. */
const exclusive = /^test\/(chaos\/runs\/|cluster\/(stalled-follower|upgrade-and-back))/;

/** These tests need a responsive cluster, but one core is enough for it. */
const paired =
  /^test\/(chaos\/runs\/(archive|ci|guests|join-and-leave|soak|target|wipe)|cluster\/(backup|certificates|operations-matrix))/;

/** These tests use little CPU time, so one of them runs beside the shared stage. */
const serial = [
  // These change the host or use default ports, so they must not overlap each other.
  /^test\/(chaos\/host\/|cli\/(doctor|installed|local\/|service\/)|cluster\/(deploy|external-access|process-warnings))/,
  // These wait a minute or more for a cooldown or a lease.
  /^test\/(cluster\/(decommission|drain-group|upgrade-to-groups|upgrade-from-format-5)|client\/consumer\/leases\.long)/,
  // These mostly wait for a timer in the broker or in a client.
  /^test\/(cluster\/(delay|history|rpc\/polls)|cli\/login\/login|client\/slow-connection)\.test/,
  /^test\/gateway\/(edge\/fuzz|access\/secrets|audit\/broker-groups)\.test/,
];

/** Returns all test files as sorted paths relative to the repository root. */
export function findTestFiles(): readonly string[] {
  return readdirSync(join(root, 'test'), { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.test.ts'))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)).replaceAll('\\', '/'))
    .sort();
}

export function suiteOf(file: string): Suite {
  const [suite] = patterns.find(([, pattern]) => pattern.test(file)) ?? [];
  if (suite !== undefined) return suite;
  const slow = /^test\/(chaos|cli)\//.test(file) ? startsProcesses : needsBrowser;
  return uses(root, file, [slow]) ? 'system' : 'integration';
}

function stageOf(file: string): Stage['name'] {
  if (background.test(file)) return 'background';
  if (paired.test(file)) return 'paired';
  if (exclusive.test(file)) return 'exclusive';
  return serial.some((pattern) => pattern.test(file)) ? 'serial' : 'shared';
}

export function filesOf(suite: Suite): readonly string[] {
  return findTestFiles().filter((file) => suiteOf(file) === suite);
}

/** Assigns each file of a suite to exactly one stage, unless it is left out. */
export function stagesOf(suite: Suite, leftOut: readonly string[] = []): readonly Stage[] {
  const files = filesOf(suite).filter((file) => !leftOut.includes(file));
  const isInProcess = suite === 'core' || suite === 'integration';
  const stage = (name: Stage['name'], concurrency: number): Stage => ({
    name,
    concurrency,
    filesPerThread:
      isInProcess || name === 'background' ? 24 : name === 'shared' || name === 'serial' ? 12 : 1,
    files: files.filter((file) => stageOf(file) === name),
  });
  return [
    stage('exclusive', 1),
    stage('paired', 2),
    stage('shared', isInProcess ? 3 : 2),
    stage('serial', 1),
    stage('background', 2),
  ].filter((one) => one.files.length > 0);
}
