import { cpus } from 'node:os';
import { autoWorkers, thisMachine } from '../config/gateway-workers.ts';
import type { BrokerConfig } from '../config/types.ts';
import { workersAdvice } from '../model/workers-advice.ts';
import { systemClock, type Clock } from '../runtime/clock.ts';

const checkIntervalMs = 10_000;
const busy = { percent: 80, ms: 60_000 } as const;
/** With fewer idle cores, workers would mostly compete with the main thread. */
const idleCoresMin = 2;
/** The notice outlasts the load, so that an operator who investigates a peak afterwards still sees it. */
const keptMs = 3_600_000;

/** Cumulative times, in ms. */
interface CpuTimes {
  readonly mainThreadBusyMs: () => number;
  /** The idle time of all cores together. Reading it is slow on a large machine. */
  readonly idleMs: () => number;
}

const systemTimes: CpuTimes = {
  mainThreadBusyMs: () => performance.eventLoopUtilization().active,
  idleMs: () => cpus().reduce((sum, { times }) => sum + times.idle, 0),
};

interface MonitorParts {
  readonly clock: Pick<Clock, 'monotonicMs' | 'every'>;
  /** The number of gateway workers that the broker runs, and the number that `auto` would start. */
  readonly workers: { readonly configured: number; readonly auto: number };
  readonly times?: CpuTimes;
}

/** Suggests gateway workers to a broker that has none, once its main thread has been busy for a minute beside idle cores. */
export class IdleCoresMonitor implements Disposable {
  readonly #clock: MonitorParts['clock'];
  readonly #times: CpuTimes;
  readonly #timer: Disposable | undefined;
  #checked: { readonly atMs: number; readonly busyMs: number };
  /** The start of the current measurement of idle time, which runs only while the main thread is busy. */
  #start: { readonly atMs: number; readonly idleMs: number } | undefined;
  #found = { untilMs: -Infinity, idleCores: 0 };

  constructor({ clock, workers, times = systemTimes }: MonitorParts) {
    this.#clock = clock;
    this.#times = times;
    this.#checked = { atMs: clock.monotonicMs(), busyMs: times.mainThreadBusyMs() };
    const canBenefit = workers.configured === 0 && workers.auto > 0;
    this.#timer = canBenefit ? clock.every(checkIntervalMs, () => this.#check()) : undefined;
  }

  get notices(): readonly string[] {
    const { untilMs, idleCores } = this.#found;
    if (this.#clock.monotonicMs() >= untilMs) return [];
    return [
      `within the last hour, the main thread was over ${busy.percent} % busy for a minute while ${idleCores} cores were idle; to serve clients on those cores, ${workersAdvice}`,
    ];
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
  }

  #check(): void {
    const before = this.#checked;
    const atMs = this.#clock.monotonicMs();
    this.#checked = { atMs, busyMs: this.#times.mainThreadBusyMs() };
    const percent = (100 * (this.#checked.busyMs - before.busyMs)) / (atMs - before.atMs);
    if (percent > busy.percent) this.#measureIdleCores(atMs);
    else this.#start = undefined;
  }

  #measureIdleCores(atMs: number): void {
    const start = this.#start;
    if (start !== undefined && atMs - start.atMs < busy.ms) return;
    this.#start = { atMs, idleMs: this.#times.idleMs() };
    if (start === undefined) return;
    const idleCores = Math.floor((this.#start.idleMs - start.idleMs) / (atMs - start.atMs));
    if (idleCores >= idleCoresMin) this.#found = { untilMs: atMs + keptMs, idleCores };
  }
}

export function watchIdleCores({ gatewayWorkers = 0, memoryBudgetBytes }: BrokerConfig): IdleCoresMonitor {
  const workers = { configured: gatewayWorkers, auto: autoWorkers(thisMachine(memoryBudgetBytes)) };
  return new IdleCoresMonitor({ clock: systemClock, workers });
}
