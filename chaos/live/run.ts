import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { factsOf } from '../checks/facts.ts';
import { judgeFacts, type Judgement, type RunLimits, type TimedOutWait } from '../checks/run-checks.ts';
import type { HistoryEvent, RunPhase } from '../history/events.ts';
import { RunRandom } from '../history/random.ts';
import { readHistory } from '../history/reader.ts';
import { HistoryRecorder } from '../history/recorder.ts';
import type { RunSettings, ReportContent, SkippedFault } from '../report/report-content.ts';
import { pairsOf } from '../report/feature-pairs.ts';
import { writeReports } from '../report/write.ts';
import { withApplication, type ApplicationReport } from '../report/application.ts';
import { recordAimedKill } from './app/app-rounds.ts';
import { Application, type ApplicationSpec } from './app/application.ts';
import { watchLag } from './app/lag-watch.ts';
import { countTopics } from './app/topic-counts.ts';
import { waitForConvergence, waitForReplication } from './watch/convergence.ts';
import { awaitReady } from './rounds/inject-and-heal.ts';
import { FaultLog, Schedule } from './rounds/schedule.ts';
import { isGroupRunning, type Deployment } from './deployment/deployment.ts';
import { drainDisks, drainReplicas, holdMessages, withInherited } from './drain/drain.ts';
import { GroupWatch } from './watch/group-watch.ts';
import { findQueues } from './watch/held-queues.ts';
import { waitForLeader } from './watch/leadership.ts';
import { RunLedger } from './watch/ledger.ts';
import { noRedirects, type Profile } from './profile.ts';
import { recoveryMs, settleMs, type Round, type RoundContext } from './round.ts';
import { skipRounds } from './skip-rounds.ts';
import { PressureWatch } from './watch/pressure-watch.ts';
import { StallWatch } from './watch/stall-watch.ts';
import { isTimeout, waitFor, WaitError } from '../host/wait.ts';
import {
  redeliveryMsOf,
  type Workload,
  type WorkloadKind,
  type WorkloadTopic,
} from './workloads/workload.ts';

interface RunOptions {
  readonly profile: Profile;
  readonly workload: WorkloadKind;
  /** The user's commands. The faults end with the test command, and `durationMs` is its time limit. */
  readonly application?: ApplicationSpec | undefined;
  /** Starts the cluster under test, or connects to it. */
  readonly deploy: () => Promise<Deployment>;
  /** Duration of the load and faults, in ms. A run on its own cluster continues until its faults take effect, see `Schedule`. */
  readonly durationMs: number;
  readonly seed: number;
  /** The suffix for the names of the run's topics, consumer groups and clients, see `nameIn`. */
  readonly run: string;
  /** Messages per second outside of bursts. */
  readonly rate: number;
  /** The directory for the history and the reports. */
  readonly outDir: string;
  readonly minFaults: number;
  /** Additional settings to list in the reports. */
  readonly settings: RunSettings;
  readonly log: (line: string) => void;
  /** Called with each history event as it is written. */
  readonly onEvent?: (event: HistoryEvent) => void;
  /** Ends the faults early; the checks still run. */
  readonly signal: AbortSignal;
}

export interface RunResult {
  readonly report: Judgement;
  /** Content of the reports. */
  readonly content: ReportContent;
  readonly historyFile: string;
  /** The path of the JSON report. */
  readonly reportFile: string;
  /** The path of the HTML report. */
  readonly pageFile: string;
  readonly failovers: readonly number[];
  readonly readyTimes: readonly number[];
  readonly counts: RunLedger['counts'];
  readonly reasons: ReadonlyMap<string, number>;
  readonly missing: number;
}

/** How long to wait for the next delivery after the leases and locks of lost consumers have expired. */
const deliveryMs = 15_000;
const convergeMs = 60_000;
/** A run with fewer acknowledged sends is invalid. */
const minAcknowledged = 100;

/** Starts the cluster, applies load and faults, heals it, reads all replicas, and checks the history file to reach a verdict. */
export async function runProfile(options: RunOptions): Promise<RunResult> {
  await mkdir(options.outDir, { recursive: true });
  const historyFile = join(options.outDir, 'history.ndjson');
  const stage: Stage = {
    options,
    ledger: new RunLedger(),
    faultLog: new FaultLog(),
    failovers: [],
    readyTimes: [],
    startedAt: performance.now(),
    skippedFaults: [],
    timeouts: [],
    delays: [],
    defects: [],
  };
  let limits;
  {
    await using recorder = await HistoryRecorder.create(historyFile, (event) => {
      stage.faultLog.see(event);
      options.onEvent?.(event);
    });
    limits = await underFaults(stage, recorder);
  }
  const { ledger, failovers, readyTimes, skippedFaults } = stage;
  const events = await readHistory(historyFile);
  // After an incomplete drain, the messages of the unread queues would appear to be lost.
  const facts = factsOf(stage.isDrained === true ? events : events.filter(({ f }) => f !== 'drain'));
  const report = withApplication(judgeFacts(facts, limits, stage), stage.application);
  const settings = settingsOf(options);
  const { content, pageFile } = await writeReports(options.outDir, {
    events,
    facts,
    report,
    settings,
    skippedFaults,
  });
  const reportFile = join(options.outDir, 'report.json');
  const { counts, reasons } = ledger;
  const missing = ledger.missing();
  const result = {
    report,
    content,
    historyFile,
    reportFile,
    pageFile,
    failovers,
    readyTimes,
    counts,
    reasons,
    missing,
  };
  await writeFile(reportFile, JSON.stringify(reportOf(settings, result), undefined, 2) + '\n');
  return result;
}

function settingsOf({ profile, workload, seed, durationMs, rate, settings }: RunOptions): RunSettings {
  const recoveryLimitMs = profile.maxUnavailableMs;
  return {
    profile: profile.name,
    workload: workload.name,
    ...(profile.features && { features: profile.features.join(', ') }),
    seed,
    durationMs,
    rate,
    recoveryLimitMs,
    ...settings,
  };
}

function reportOf(run: RunSettings, result: RunResult): object {
  const { report, counts, reasons, failovers, readyTimes, missing } = result;
  const { features } = result.content;
  return {
    run,
    counts: { ...counts, missing },
    attemptsFailed: Object.fromEntries(reasons),
    failoversMs: failovers,
    readyMs: readyTimes,
    faults: result.content.analysis?.impact.kinds ?? [],
    skippedFaults: result.content.skippedFaults,
    ...(features.length > 0 && { features, featurePairs: pairsOf(features) }),
    sites: result.content.analysis?.sites,
    ...report,
  };
}

/** The state that a run collects in addition to its history. */
interface Stage {
  readonly options: RunOptions;
  application?: ApplicationReport;
  applicationLag?: ApplicationReport['lag'];
  /** Whether every replica has been read through its API. */
  isDrained?: boolean;
  readonly ledger: RunLedger;
  readonly faultLog: FaultLog;
  readonly failovers: number[];
  readonly readyTimes: number[];
  /** The `performance.now()` time at which the history begins. */
  readonly startedAt: number;
  readonly skippedFaults: SkippedFault[];
  readonly timeouts: TimedOutWait[];
  /** Failures of the cluster that a slow host cannot cause. */
  readonly delays: string[];
  /** Failures of the harness, which make the run inconclusive. */
  readonly defects: string[];
}

/** @returns the limits for checking the history */
async function underFaults(stage: Stage, recorder: HistoryRecorder): Promise<RunLimits> {
  const { options, ledger } = stage;
  const { rate, seed, run } = options;
  await using deployment = await options.deploy();
  const { brokers, nameServers, auth } = deployment;
  await using resources = new ResourceStack();
  const groups = GroupWatch.of(brokers, { recorder, ledger });
  for (const group of groups) resources.use(group);
  using _stalls = new StallWatch(recorder);
  using _pressure = new PressureWatch(recorder);
  for (const { probe } of groups) await waitForLeader(probe, { timeoutMs: settleMs });
  const topics = options.workload.topics(run);
  const host = groups.length > 1 ? groups.at(-1)?.name : undefined;
  const internal = host === undefined ? [] : (options.workload.internalTopics ?? []);
  for (const topic of topics)
    await deployment.createTopic(topic, topic.isColocated === true ? host : undefined);
  for (const topic of internal) await deployment.createTopic(topic, host);
  await findQueues(groups, topics, { timeoutMs: settleMs });
  const names = topics.map(({ name }) => name).join(', ');
  logLoad(options, `${brokers.length} brokers are running`, `${rate} messages/s to ${names}`);

  await using application =
    options.application && (await Application.start(options.application, deployment, options));
  await using workload = await options.workload.create({
    run,
    recorder,
    ledger,
    brokers,
    nameServers,
    auth,
    deployment,
    rate,
    seed,
  });
  mark(recorder, 'load');
  const loadStartMs = Date.now();
  workload.start();
  const parts = { deployment, recorder, groups, application };
  await attempt(stage, async () => {
    await withTest(stage, parts, async (signal) =>
      faults(stage, { ...parts, workload, loadStartMs }, signal),
    );
    await enoughSends(stage);
  });

  mark(recorder, 'heal');
  await attempt(stage, async () => {
    await deployment.restore();
    await deployment.ready({ timeoutMs: recoveryMs });
  });
  await workload.stopProducers();
  const load = `${ledger.counts.acknowledged} messages acknowledged; waiting until all are received`;
  logLoad(options, 'load ended', load);
  await attempt(stage, async () => workload.finishProcessing?.());
  await attempt(stage, async () => received(ledger, options.workload));
  await workload.stopConsumers();
  await attempt(stage, async () => workload.waitUntilQuiet?.());
  await finishApplication(stage, parts);

  mark(recorder, 'drain');
  let drained = 0;
  await attempt(stage, async () => {
    drained = await drain(stage, { deployment, recorder, groups });
  });
  await attempt(stage, async () => {
    if (options.profile.afterShutdown === undefined) return;
    // The brokers are still running if reading them failed.
    await deployment.stopForDisks();
    const random = new RunRandom(seed);
    await options.profile.afterShutdown({
      deployment,
      recorder,
      groups,
      random,
      loadStartMs,
      log: options.log,
    });
  });
  await attempt(stage, async () => deployment.verifyWorkers?.(settleMs, []));
  mark(recorder, 'end');
  return {
    maxUnavailableMs: options.profile.maxUnavailableMs,
    minFaults: options.minFaults,
    minAcknowledged,
    minReplicas: drained,
    unmeasuredFaults: deployment.unmeasuredFaults ?? [],
  };
}

/** With an application, omits the harness's own load, which a user could mistake for the application's. */
function logLoad({ log, application }: RunOptions, text: string, load: string): void {
  log(application === undefined ? `${text}; ${load}` : text);
}

/** Runs a step and records its failure, such as a failure to heal or converge, so that the history is still checked. */
async function attempt(stage: Stage, act: () => Promise<void>): Promise<void> {
  const { timeouts, delays, defects, options } = stage;
  try {
    await act();
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    // After a harness failure, later errors may be its consequence, so they are not blamed on the cluster.
    const isOfCluster =
      defects.length === 0 && (error instanceof WaitError || error instanceof FlotillaError);
    const to = (performance.now() - stage.startedAt) * 1e6;
    if (isOfCluster && isTimeout(error)) timeouts.push({ text, from: Math.max(0, to - settleMs * 1e6), to });
    else (isOfCluster ? delays : defects).push(text);
    options.log(`${isOfCluster ? 'the cluster failed' : 'the harness failed'}: ${text}`);
  }
}

interface Parts {
  readonly deployment: Deployment;
  readonly recorder: HistoryRecorder;
  readonly groups: readonly GroupWatch[];
  readonly application?: Application | undefined;
}

/** Injects the faults. With an application, also runs its test, and samples the lag of its consumers. */
async function withTest(
  stage: Stage,
  { application, deployment, recorder, groups }: Parts,
  inject: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  if (application === undefined) return inject(stage.options.signal);
  const ended = new AbortController();
  const watch = async ({ probe }: GroupWatch): Promise<void> => {
    const { group } = await waitForLeader(probe, { timeoutMs: settleMs });
    stage.applicationLag = await watchLag(deployment, group, recorder, ended.signal);
  };
  const onKill = (): void => recordAimedKill({ recorder, log: stage.options.log });
  const beside = Promise.all([
    attempt(stage, async () => application.aimKills(onKill, ended.signal)),
    ...groups.map(async (group) => attempt(stage, async () => watch(group))),
  ]);
  try {
    return await application.test(inject);
  } finally {
    ended.abort();
    await beside;
  }
}

/** Stops the user's service, so that the log stops growing, and counts its messages. */
async function finishApplication(stage: Stage, { application, deployment, groups }: Parts): Promise<void> {
  if (application === undefined) return;
  await application[Symbol.asyncDispose]();
  let topics: ApplicationReport['topics'];
  await attempt(stage, async () => {
    topics = await countTopics(deployment, groups, stage.options.outDir);
  });
  stage.application = application.report(topics, stage.applicationLag ?? []);
}

/** Updates the queues of all broker groups. Returns the initial groups that are still running. */
async function locateQueues(
  { deployment, groups }: Omit<Parts, 'recorder'>,
  topics: readonly WorkloadTopic[],
  joined: readonly GroupWatch[] = [],
): Promise<readonly GroupWatch[]> {
  const running = groups.filter(({ name }) => isGroupRunning(deployment, name));
  const transient = [...joined, ...groups.filter((group) => !running.includes(group))];
  await findQueues(running, topics, { timeoutMs: settleMs, transient });
  return running;
}

/** Reads every replica through its API, and also from its files if they are accessible. */
async function drain(stage: Stage, { deployment, recorder, groups }: Parts): Promise<number> {
  const { ledger, options } = stage;
  const { workload, run, log, profile } = options;
  const topics = workload.topics(run);
  await holdMessages(deployment.brokers, { topics, run });
  await using resources = new ResourceStack();
  const joined = (deployment.growth?.brokers ?? []).map((broker) =>
    resources.use(GroupWatch.ofJoined(broker, { recorder, ledger })),
  );
  const running = await locateQueues({ deployment, groups }, topics, joined);
  const read = [];
  for (const watched of [...running, ...joined]) {
    const group = joined.includes(watched) ? watched : await withInherited(recorder, watched);
    const converge = deployment.isShared ? waitForReplication : waitForConvergence;
    const upTo = await converge(group.probe, Math.max(convergeMs, settleMs));
    read.push({ group, upTo, floors: await drainReplicas(recorder, group) });
    log(`all replicas applied ${upTo} entries and were read`);
  }
  stage.isDrained = true;
  // A broker group that hosts none of the checked topics has nothing to read.
  const replicas = running.flatMap(({ queues, probe }) => (queues.length > 0 ? probe.names : [])).length;
  const mayRedirect = profile.cluster?.sets.includes(noRedirects) !== true;
  const disks = await deployment.stopForDisks();
  if (disks === undefined) return replicas;
  for (const each of read) {
    const { names } = each.group.probe;
    await drainDisks(
      recorder,
      disks.filter(({ name }) => names.includes(name)),
      { ...each, mayRedirect, archived: await deployment.archive?.productionFolder(each.group.name) },
    );
  }
  return 2 * replicas;
}

async function faults(
  { options, failovers, readyTimes, faultLog, ledger, skippedFaults }: Stage,
  { groups, workload, ...parts }: Parts & { readonly workload: Workload; readonly loadStartMs: number },
  signal: AbortSignal,
): Promise<void> {
  const { deployment } = parts;
  const { profile, minFaults } = options;
  const topics = options.workload.topics(options.run);
  const random = new RunRandom(options.seed);
  const startedAt = performance.now();
  const context: Omit<RoundContext, 'groups' | 'probe' | 'meter'> = {
    ...parts,
    random,
    load: workload,
    ledger,
    readyTimes,
    log: (line) => {
      options.log(`${((performance.now() - startedAt) / 1000).toFixed(1).padStart(6)} s  ${line}`);
    },
  };
  const rounds = possibleRounds(options, deployment, skippedFaults);
  if (rounds.length === 0 && parts.application !== undefined) return;
  let removal = rounds.find(({ removesHost = false }) => removesHost);
  const repeated = rounds.filter((round) => round !== removal);
  const schedule = new Schedule(repeated, { random, faults: faultLog, minFaults });
  const [least, more] = profile.pauseMs;
  let endsAt = startedAt + options.durationMs;
  let healed: readonly string[] = [];
  try {
    while (!signal.aborted) {
      const isOvertime = performance.now() >= endsAt && removal === undefined;
      if (isOvertime) {
        // The owner of an existing cluster has agreed to faults for the duration only.
        const reason = deployment.isShared ? undefined : schedule.overtimeReason;
        if (reason === undefined) return;
        context.log(`overtime: ${reason}`);
      }
      const isInterrupted = await sleep(least + random.below(more), false, { signal }).catch(() => true);
      if (isInterrupted) return;
      // No fault is active, so every broker must be ready.
      await awaitReady(deployment, healed, settleMs);
      const running = await locateQueues({ deployment, groups }, topics);
      // Each round targets one broker group. The other groups must be unaffected.
      const { probe, meter } = random.pick(running);
      const run = async (round: Round): Promise<void> => {
        await round.run({ ...context, groups: running, probe, meter });
        healed = round.needs;
        await deployment.verifyWorkers?.(recoveryMs, healed);
      };
      const beganAt = performance.now();
      if (removal !== undefined && beganAt - startedAt >= options.durationMs / 3) {
        await run(removal);
        removal = undefined;
        // A decommission takes over a minute, which would leave a short run no time for its other faults.
        endsAt += performance.now() - beganAt;
      } else await schedule.runNext(isOvertime, run);
    }
  } finally {
    for (const { meter } of groups) failovers.push(...meter.samples);
  }
}

/**
 * At a low rate, continues the load without faults until the run has enough sends. After a timeout, the checks report the
 * shortfall.
 */
async function enoughSends({ ledger, options: { signal } }: Stage): Promise<void> {
  const deadline = performance.now() + settleMs;
  while (ledger.acknowledgedSends < minAcknowledged && performance.now() < deadline && !signal.aborted)
    await sleep(100);
}

/** Returns the profile's rounds that are possible with the run's topics, and adds the others to `skippedFaults`. */
function possibleRounds(
  { profile, workload, run }: RunOptions,
  deployment: Deployment,
  skippedFaults: SkippedFault[],
): readonly Round[] {
  const hasSharedTopics =
    deployment.sharesTopics === true && workload.topics(run).some(({ ofAllGroups = false }) => ofAllGroups);
  const unsplittable = workload.topics(run).filter(({ needsOneQueue = false }) => needsOneQueue);
  const isPossible = ({
    movesEveryTopic = false,
    needsSharedTopics = false,
    removesHost = false,
  }: Round): boolean =>
    (unsplittable.every(({ isColocated = false }) => isColocated) || !removesHost) &&
    !(movesEveryTopic && unsplittable.length > 0) &&
    (hasSharedTopics || !needsSharedTopics);
  const { rounds, skipped = [] } = skipRounds(profile, (round) =>
    isPossible(round) ? [] : ['the topics of this run cannot move'],
  );
  skippedFaults.push(...skipped);
  return rounds;
}

/** Waits until every group has received every message. A lost delivery is repeated when its lease expires. */
async function received(ledger: RunLedger, workload: WorkloadKind): Promise<void> {
  for (let missing = ledger.missing(); missing > 0;) {
    missing = await waitFor(
      `progress on the ${missing} messages that consumer groups have not received`,
      async () => (ledger.missing() < missing ? ledger.missing() : undefined),
      { timeoutMs: Math.max(redeliveryMsOf(workload) + deliveryMs, settleMs), everyMs: 500 },
    );
  }
}

function mark(recorder: HistoryRecorder, name: RunPhase): void {
  recorder.write({ p: 'harness', ph: 'info', f: 'phase', v: [name] });
}
