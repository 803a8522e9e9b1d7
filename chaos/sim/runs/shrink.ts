import type { Sabotage } from '../../../src/config/types.ts';
import { rareChoices } from '../../../src/marks/buggify.ts';
import type { PlannedFault, SimOptions, SimPlan } from '../plan.ts';
import { calmStore } from '../platform/sim-bucket.ts';
import { calmNetwork } from '../platform/sim-network.ts';
import { Simulation } from '../simulation.ts';

interface ShrinkOptions {
  /** Maximum number of runs. */
  readonly runsMax: number;
  readonly sabotage: readonly Sabotage[];
  readonly onProgress: (plan: SimPlan, runs: number) => void;
}

/** Minimises a failing plan while it still violates the same rule. */
export class Shrinker {
  readonly #id: string;
  readonly #options: ShrinkOptions;
  #best: SimPlan;
  #runs = 0;

  private constructor(plan: SimPlan, id: string, options: ShrinkOptions) {
    this.#best = plan;
    this.#id = id;
    this.#options = options;
  }

  /** @param id the id of the failure to preserve */
  static async shrink(plan: SimPlan, id: string, options: ShrinkOptions): Promise<SimPlan> {
    const shrinker = new Shrinker(plan, id, options);
    await shrinker.#run();
    return shrinker.#best;
  }

  async #run(): Promise<void> {
    for (let before = -1; before !== size(this.#best) && this.#runs < this.#options.runsMax;) {
      before = size(this.#best);
      await this.#dropGroups();
      await this.#simplifyArchive();
      await this.#dropFaults();
      for (const change of optionChanges) await this.#tryOptions(change(this.#best));
    }
  }

  /** Tries to remove each additional broker group or, failing that, its faults. */
  async #dropGroups(): Promise<void> {
    for (let at = (this.#best.further ?? []).length - 1; at >= 0; at--) {
      const { further = [] } = this.#best;
      const group = further[at];
      if (group === undefined || (await this.#keep({ ...this.#best, further: further.toSpliced(at, 1) })))
        continue;
      const calm = further.with(at, { ...group, faults: [] });
      if (group.faults.length > 0) await this.#keep({ ...this.#best, further: calm });
    }
  }

  /** Tries to remove the archive or, failing that, the faults of its store. */
  async #simplifyArchive(): Promise<void> {
    const { archive } = this.#best;
    if (archive === undefined || (await this.#keep({ ...this.#best, archive: undefined }))) return;
    const calm = { ...archive, store: calmStore, clockOffsetMs: 0, outages: [], vanishings: [] };
    if (JSON.stringify(calm) !== JSON.stringify(archive)) await this.#keep({ ...this.#best, archive: calm });
  }

  /** Removes faults by delta debugging: first halves, then smaller and smaller ranges. */
  async #dropFaults(): Promise<void> {
    for (let piece = Math.max(1, this.#best.faults.length >> 1); piece >= 1; piece = Math.floor(piece / 2)) {
      for (let at = 0; at < this.#best.faults.length;) {
        const faults = this.#best.faults.toSpliced(at, piece);
        if (!(await this.#keep({ ...this.#best, faults }))) at += piece;
      }
    }
  }

  async #tryOptions(changed: Partial<SimOptions>): Promise<void> {
    const options = { ...this.#best.options, ...changed };
    if (JSON.stringify(options) !== JSON.stringify(this.#best.options))
      await this.#keep({ ...this.#best, options });
  }

  async #keep(plan: SimPlan): Promise<boolean> {
    if (this.#runs >= this.#options.runsMax) return false;
    this.#runs++;
    const { failure } = await new Simulation(plan, { keepLines: 0, sabotage: this.#options.sabotage }).run();
    if (failure?.id !== this.#id) return false;
    this.#best = plan;
    this.#options.onProgress(plan, this.#runs);
    return true;
  }
}

function size({ faults, options, further, archive }: SimPlan): number {
  return JSON.stringify({ faults, options, further, archive }).length;
}

type OptionChange = (plan: SimPlan) => Partial<SimOptions>;

const lastFaultMs = (faults: readonly PlannedFault[]): number =>
  Math.max(0, ...faults.map(({ atMs }) => atMs));

const optionChanges: readonly OptionChange[] = [
  ({ options }) => ({ loadMs: Math.ceil(options.loadMs / 2) }),
  ({ options, faults }) => ({ loadMs: Math.min(options.loadMs, lastFaultMs(faults) + 100) }),
  () => ({ network: calmNetwork }),
  ({ options }) => ({ network: { ...options.network, loss: 0 } }),
  ({ options }) => ({ network: { ...options.network, duplicate: 0, zombieMs: 0 } }),
  ({ options }) => ({ network: { ...options.network, corrupt: 0 } }),
  ({ options }) => ({ network: { ...options.network, fifo: true } }),
  ({ options }) => ({ drift: options.drift.map(() => 0) }),
  () => ({ rareChoices: [] }),
  ...rareChoices.map((choice): OptionChange => ({ options }) => ({
    rareChoices: options.rareChoices.filter((other) => other !== choice),
  })),
  () => ({ preferredLeader: null }),
  () => ({ producers: 1 }),
  () => ({ consumers: 1 }),
  () => ({ queues: 1 }),
  () => ({ batchMax: 1 }),
  () => ({ bodyBytes: 16 }),
  ({ options }) => ({ nodes: Math.max(1, options.nodes - 1) }),
];
