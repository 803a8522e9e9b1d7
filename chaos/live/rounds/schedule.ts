import type { HistoryEvent } from '../../history/events.ts';
import type { RunRandom } from '../../history/random.ts';
import type { Round } from '../round.ts';
import { Deck } from './deck.ts';

/** Overtime ends after this many consecutive rounds without effect. The run is then invalid. */
export const overtimeMissesMax = 5;

/** Collects the faults that rounds record in the history. */
export class FaultLog {
  /** Names of the faults in progress, by their process in the history. */
  readonly #open = new Map<string, string>();
  readonly #ended: { readonly name: string; readonly effective: boolean }[] = [];

  see({ f, p, ph, v = [], r }: HistoryEvent): void {
    if (f !== 'nemesis') return;
    if (ph === 'inv') this.#open.set(p, v.join(' '));
    else {
      this.#ended.push({ name: this.#open.get(p) ?? '', effective: r?.effective === true });
      this.#open.delete(p);
    }
  }

  /** Returns the faults that have ended since the last call. */
  take(): readonly { readonly name: string; readonly effective: boolean }[] {
    return this.#ended.splice(0);
  }
}

/**
 * Chooses the rounds of a run. How many rounds fit into its duration depends on the speed of the machine, so a run that is not
 * yet conclusive gets overtime: it repeats the rounds whose faults never took effect, and continues until enough faults did.
 */
export class Schedule {
  readonly #deck: Deck<Round>;
  readonly #faults: FaultLog;
  readonly #minFaults: number;
  readonly #proven = new Set<string>();
  /** Faults that were injected and never took effect, each with a round that injects it. */
  readonly #unproven = new Map<string, Round>();
  #effective = 0;
  #overtimeMisses = 0;

  constructor(
    rounds: readonly Round[],
    parts: { readonly random: RunRandom; readonly faults: FaultLog; readonly minFaults: number },
  ) {
    this.#deck = new Deck(rounds, parts.random);
    this.#faults = parts.faults;
    this.#minFaults = parts.minFaults;
  }

  /** Why the run needs another round after its duration. Undefined if it is conclusive, or if more rounds do not help. */
  get overtimeReason(): string | undefined {
    if (this.#minFaults === 0 || this.#overtimeMisses >= overtimeMissesMax) return undefined;
    if (this.#unproven.size > 0)
      return `faults without an effect so far: ${[...this.#unproven.keys()].join(', ')}`;
    if (this.#effective >= this.#minFaults) return undefined;
    return `${this.#effective} of at least ${this.#minFaults} faults took effect`;
  }

  /** Chooses the next round and runs it. @throws Error if the round records no fault, because the checks would not see it */
  async runNext(isOvertime: boolean, run: (round: Round) => Promise<void>): Promise<void> {
    const [retried] = isOvertime ? this.#unproven.values() : [];
    const round = retried ?? this.#deck.draw();
    await run(round);
    const faults = this.#faults.take();
    if (faults.length === 0) throw new Error(`the round ${round.name} recorded no fault`);
    for (const { name, effective } of faults) {
      if (effective) {
        this.#effective += 1;
        this.#proven.add(name);
        this.#unproven.delete(name);
      } else if (!this.#proven.has(name)) this.#unproven.set(name, round);
    }
    if (isOvertime)
      this.#overtimeMisses = faults.every(({ effective }) => effective) ? 0 : this.#overtimeMisses + 1;
  }
}
