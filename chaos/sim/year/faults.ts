import type { Stream } from '../choices.ts';
import { Injector } from '../faults/injector.ts';
import { drawAmount, type FaultKind } from '../fault-kinds.ts';
import type { PlannedFault } from '../plan.ts';
import type { SimNode } from '../world/node.ts';
import { Operator } from '../world/operator.ts';
import { diskBytes, hourMs, type YearPlan } from './plan.ts';
import { clientName, type YearWorld } from './world.ts';

/** The faults that fill a disk from outside are missing, because the broker may then refuse any send. */
const kinds: readonly FaultKind[] = [
  'crash',
  'crashAtOp',
  'crashAtRemoval',
  'losePower',
  'losePowerAll',
  'pause',
  'suspend',
  'isolate',
  'oneWay',
  'clog',
  'transfer',
  'syncError',
  'writeError',
  'readError',
  'slowDisk',
  'entriesLost',
  'wallJump',
];
/** Faults start within this time, in which retention also catches up with the days that were skipped. */
const windowMs = 1500;

/** Injects the faults of the ordinary simulation on some days, and also outages of several weeks and disk replacements. */
export class YearFaults {
  readonly #plan: YearPlan;
  readonly #world: YearWorld;
  readonly #random: Stream;
  #outage: { readonly node: SimNode; readonly untilDay: number } | undefined;

  constructor(plan: YearPlan, world: YearWorld) {
    this.#plan = plan;
    this.#world = world;
    this.#random = world.cluster.choices.stream('year faults');
  }

  /** Runs a day's work, possibly under faults. Returns whether there were any. Only a long outage outlasts the call. */
  async during(work: () => Promise<void>): Promise<boolean> {
    if (this.#world.day >= (this.#outage?.untilDay ?? Infinity)) this.endOutage();
    const isFaulty = this.#random.chance(this.#plan.faultyShare);
    await (isFaulty ? this.#disturb(work) : work());
    return isFaulty;
  }

  endOutage(): void {
    if (this.#outage === undefined) return;
    this.#outage.node.absent = false;
    this.#outage.node.start();
    this.#outage = undefined;
  }

  async #disturb(work: () => Promise<void>): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    const { cluster } = world;
    const operator = new Operator(cluster, this.#plan.options.electionTimeoutMs);
    const injector = new Injector(cluster, operator, [clientName]);
    injector.schedule(Array.from({ length: random.between(1, 2) }, () => this.#draw()));
    if (random.chance(0.4))
      random.pick(cluster.nodes).platter.creationTrap = {
        under: '/queues/',
        operations: random.between(1, 8),
      };
    if (cluster.nodes.length > 1 && this.#outage === undefined) this.#loseMachine(operator);
    await Promise.all([world.sleep(random.below(windowMs)).then(work), world.sleep(windowMs + 500)]);
    await world.eventually(() => {
      if (operator.idle && cluster.seats.needsRepair) operator.repair();
      if (operator.idle) operator.restoreVoters();
      return operator.idle ? undefined : `a disk replacement does not finish: ${cluster.describe()} (I27)`;
    });
    injector.heal((id) => id !== this.#outage?.node.id);
    cluster.network.heal();
    for (const node of cluster.nodes) {
      node.stallMs = 0;
      node.hardware.wallOffsetMs = 0;
      node.platter.heal();
      node.platter.quotaBytes = diskBytes;
    }
    await world.sleep(cluster.lateMs);
  }

  #loseMachine(operator: Operator): void {
    const { cluster, day } = this.#world;
    const node = this.#random.pick(cluster.nodes);
    if (this.#random.chance(0.1)) return operator.replace(node);
    if (!this.#random.chance(0.1)) return;
    cluster.effect('outage of weeks');
    this.#outage = { node, untilDay: day + this.#random.between(7, 40) };
    node.absent = true;
    node.losePower();
  }

  #draw(): PlannedFault {
    const random = this.#random;
    const kind = random.pick(kinds);
    const amount = kind === 'wallJump' ? random.pick([-hourMs, hourMs]) : drawAmount(kind, random);
    return {
      atMs: random.below(windowMs),
      kind,
      target: random.chance(0.5) ? 'leader' : random.below(3),
      amount,
    };
  }
}
