import { poisonSlabs } from '../../../src/bytes/slabs.ts';
import { listenToMarks, type MarkName } from '../../../src/marks/marks.ts';
import type { SimFailure } from '../oracles/judge.ts';
import { failureOf, type SimResult, type SimulationOptions } from '../simulation.ts';
import { Trace } from '../trace.ts';
import { tuneRuntime } from '../tuning.ts';
import { SimCluster } from '../world/cluster.ts';
import { YearClient } from './client.ts';
import { DiskChecks, silenceMs } from './disk-checks.ts';
import { YearFaults } from './faults.ts';
import { checkMemory, checkTables } from './memory-checks.ts';
import { MessageChecks } from './message-checks.ts';
import { dayMs, diskBytes, hourMs, type YearPlan } from './plan.ts';
import { compareStates } from './state-checks.ts';
import { Workload } from './workload.ts';
import { YearWorld } from './world.ts';

/** How long the brokers run after each skip, so that their periodic tasks see the new time. */
const awakeMs = 1200;
/** Deleting by age takes several steps that each wait for the clock, so a silence is divided into this many skips. */
const silenceSteps = 4;
const workdaysPerSilence = 20;

/** Simulates a year of careless operation on small disks (docs/internals/testing.md). */
export class YearRun {
  readonly #world: YearWorld;
  readonly #client: YearClient;
  readonly #workload: Workload;
  readonly #faults: YearFaults;
  readonly #messages: MessageChecks;
  readonly #disks: DiskChecks;
  #failure: SimFailure | undefined;
  #isOver = false;

  constructor(plan: YearPlan, { keepLines, sabotage = [] }: SimulationOptions) {
    tuneRuntime();
    const onFailure = (error: unknown): void => this.#fail(error);
    this.#world = new YearWorld(new SimCluster(plan, { trace: new Trace(keepLines), sabotage, onFailure }));
    this.#client = new YearClient(this.#world);
    this.#workload = new Workload(plan, this.#world, this.#client);
    this.#faults = new YearFaults(plan, this.#world);
    this.#messages = new MessageChecks(this.#world, this.#client.topics);
    this.#disks = new DiskChecks(plan, this.#world, this.#client.topics);
  }

  async run(): Promise<SimResult> {
    const { loop, trace, effects } = this.#world.cluster;
    const marks = new Map<MarkName, number>();
    const fail = (error: unknown): void => this.#fail(error);
    poisonSlabs(true);
    listenToMarks((name) => marks.set(name, (marks.get(name) ?? 0) + 1));
    this.#year().then(() => (this.#isOver = true), fail);
    await loop.runUntil(Infinity, () => !this.#isOver).catch(fail);
    listenToMarks(undefined);
    return {
      failure: this.#failure,
      digest: trace.digest,
      events: loop.executed,
      simulatedMs: this.#world.elapsedMs,
      acknowledged: this.#client.acknowledged,
      effects,
      marks,
      trace: trace.lines,
    };
  }

  async #year(): Promise<void> {
    const world = this.#world;
    const random = world.cluster.choices.stream('calendar');
    for (const node of world.cluster.nodes) {
      node.platter.quotaBytes = diskBytes;
      node.start();
    }
    await this.#workload.begin();
    for (let workday = 1; world.day < 365; workday++) {
      world.skip(random.pick([6, 24, 60, 120, 168, 216]) * hourMs);
      const hadFaults = await this.#faults.during(() => this.#workload.workday());
      await world.sleep(awakeMs);
      await this.#disks.afterWork();
      await this.#messages.checkDeletions();
      if (hadFaults) compareStates(world.cluster.nodes);
      if (random.chance(hadFaults ? 0.5 : 0.05)) await this.#messages.checkReplicas();
      if (workday % workdaysPerSilence === 0) await this.#silence(silenceMs);
    }
    await this.#finish();
  }

  async #finish(): Promise<void> {
    this.#faults.endOutage();
    await this.#silence(2 * silenceMs);
    await this.#messages.checkReplicas();
    await this.#workload.finish();
    await this.#silence(120 * dayMs);
    await this.#disks.atEnd();
    const leader = await this.#world.leader();
    checkTables(leader);
    checkMemory(leader);
    const follower = this.#world.cluster.nodes.find(({ replica }) => replica !== leader)?.replica;
    if (follower !== undefined) checkMemory(follower);
  }

  async #silence(ms: number): Promise<void> {
    for (let step = 0; step < silenceSteps; step++) {
      this.#world.skip(ms / silenceSteps);
      await this.#world.sleep(2 * awakeMs);
      await this.#messages.checkDeletions();
    }
    this.#world.cluster.compare();
    compareStates(this.#world.cluster.nodes);
    await this.#disks.afterSilence();
  }

  #fail(error: unknown): void {
    const { id, text } = failureOf(error);
    this.#failure ??= { id, text: `day ${this.#world.day}: ${text}` };
    this.#isOver = true;
  }
}
