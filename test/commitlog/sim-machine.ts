import { Choices } from '../../chaos/sim/choices.ts';
import { EventLoop, Incarnation } from '../../chaos/sim/event-loop.ts';
import { Platter, type DiskFault } from '../../chaos/sim/platform/platter.ts';
import { Hardware, SimClock } from '../../chaos/sim/platform/sim-clock.ts';
import { SimDisk } from '../../chaos/sim/platform/sim-disk.ts';
import { inlineWriter } from '../../chaos/sim/platform/inline-writer.ts';
import type { CommitLogOptions } from '../../src/commitlog/open/open-log.ts';
import { LogDriver, logOptions } from './helpers.ts';

const dir = '/data';

/** A disk on which one write or sync fails. */
class FailingPlatter extends Platter {
  /** The number of writes and syncs until one fails, or Infinity for no failure. */
  failIn = Infinity;

  override takeFault(kind: DiskFault): boolean {
    if (kind !== 'writeError' && kind !== 'syncError') return super.takeFault(kind);
    this.failIn -= 1;
    return this.failIn === 0;
  }

  override heal(): void {
    super.heal();
    this.failIn = Infinity;
  }
}

/** The log of one machine across process restarts, on a simulated disk that loses power on request. */
export class SimMachine {
  readonly platter: FailingPlatter;
  readonly dir = dir;
  readonly #loop = new EventLoop();
  readonly #hardware = new Hardware();
  #incarnation = new Incarnation();

  constructor(seed: number) {
    this.platter = new FailingPlatter(new Choices(seed).stream('disk'));
    this.platter.onCrash = () => {
      this.#incarnation.alive = false;
    };
  }

  get alive(): boolean {
    return this.#incarnation.alive;
  }

  /** The disk as the current process sees it. */
  get disk(): SimDisk {
    return new SimDisk(this.platter, this.#incarnation, this.#loop);
  }

  /** Starts a process on the data that the previous one left. */
  async open(more: Partial<CommitLogOptions> = {}): Promise<LogDriver> {
    this.#incarnation.alive = false;
    this.#incarnation = new Incarnation();
    this.platter.heal();
    const { disk } = this;
    const clock = new SimClock(this.#loop, this.#incarnation, this.#hardware);
    const writer = inlineWriter({ disk, clock, syncMs: () => 1 });
    const lock = async (): Promise<AsyncDisposable> => ({ [Symbol.asyncDispose]: async () => undefined });
    const driver = await this.settled(
      LogDriver.open(logOptions(dir, { disk, clock, writer, lock, ...more })),
    );
    if (driver === undefined) throw new Error('the process died while it started');
    return driver;
  }

  losePower(): void {
    this.#incarnation.alive = false;
    this.platter.losePower();
  }

  /** Advances time until the condition holds. */
  until(condition: () => boolean): Promise<void> {
    return this.#pass(condition);
  }

  /** Advances time until the work completes or the process dies. */
  async settledOrDead(work: () => Promise<unknown>): Promise<void> {
    try {
      await this.settled(work());
    } catch (error) {
      if (this.alive) throw error;
    }
  }

  /** Advances time until the work completes and returns its result, or undefined if the process died. */
  async settled<T>(work: Promise<T>): Promise<T | undefined> {
    const end = { reached: false };
    const note = (): void => {
      end.reached = true;
    };
    work.then(note, note);
    await this.#pass(() => end.reached || !this.alive);
    return end.reached ? work : undefined;
  }

  async #pass(condition: () => boolean): Promise<void> {
    for (let turns = 0; !condition(); turns++) {
      if (turns > 10_000) throw new Error('the awaited condition never becomes true');
      this.#loop.touch();
      await this.#loop.runUntil(this.#loop.now + 10_000, () => !condition());
    }
  }
}
