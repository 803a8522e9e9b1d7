import type { LogSink } from '../commitlog/log-sink.ts';
import type { Refusals } from '../metrics/refusals.ts';
import type { Clock } from '../runtime/clock.ts';

const checkIntervalMs = 100;
/** A condition ends after this long without a sign of it, which also limits the rate of the log lines. */
const quietMs = 30_000;
/** The event loop counts as stalled once its delays exceed `share` of the time by `excessMs`. */
const stalls = { share: 0.2, excessMs: 1000 } as const;
const shedReasons = ['overload', 'expired', 'gateway-late', 'log'] as const;

const texts = {
  shedding: {
    start:
      'the broker is overloaded and is shedding sends; set a quota on the busiest topic, or add CPU, faster disks or a broker group; see docs/runbooks/requests-refused.md',
    end: 'the broker has stopped shedding sends',
    unit: 'refusals',
  },
  stalling: {
    start:
      'the event loop is stalling, so clients may see UNREACHABLE or NO_LEADER; check the CPU limit, other processes and swapping, or reduce the load; see docs/runbooks/event-loop-blocked.md',
    end: 'the event loop has stopped stalling',
    unit: 'delayMs',
  },
} as const;
type Condition = keyof typeof texts;

interface Episode {
  readonly startMs: number;
  readonly lastMs: number;
  /** The sum of the signs, in the condition's unit. */
  readonly total: number;
}

interface MonitorParts {
  readonly clock: Pick<Clock, 'monotonicMs' | 'every'>;
  readonly refusals: Pick<Refusals, 'of'>;
  readonly logger: Pick<LogSink, 'info' | 'warn'>;
}

/** Logs when a broker starts and stops shedding sends or stalling, and reports both conditions to the health check. */
export class OverloadMonitor implements Disposable {
  readonly #parts: MonitorParts;
  readonly #timer: Disposable;
  readonly #episodes = new Map<Condition, Episode>();
  #checkedMs: number;
  #refused = 0;
  #excessMs = 0;

  constructor(parts: MonitorParts) {
    this.#parts = parts;
    this.#checkedMs = parts.clock.monotonicMs();
    this.#timer = parts.clock.every(checkIntervalMs, () => this.#check());
  }

  get notices(): readonly string[] {
    return [...this.#episodes.keys()].map((condition) => texts[condition].start);
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }

  #check(): void {
    const { clock, refusals } = this.#parts;
    const elapsedMs = clock.monotonicMs() - this.#checkedMs;
    this.#checkedMs += elapsedMs;
    const delayMs = Math.max(0, Math.round(elapsedMs - checkIntervalMs));
    const excessMs = Math.max(0, this.#excessMs + delayMs - stalls.share * elapsedMs);
    this.#excessMs = Math.min(excessMs, stalls.excessMs);
    this.#record('stalling', excessMs > stalls.excessMs ? delayMs : 0);
    const refused = shedReasons.reduce((sum, reason) => sum + refusals.of(reason), 0);
    this.#record('shedding', refused - this.#refused);
    this.#refused = refused;
  }

  #record(condition: Condition, amount: number): void {
    const { logger } = this.#parts;
    const { start, end, unit } = texts[condition];
    const nowMs = this.#checkedMs;
    const episode = this.#episodes.get(condition);
    if (amount > 0) {
      if (episode === undefined) logger.warn({ [unit]: amount }, start);
      const { startMs, total } = episode ?? { startMs: nowMs, total: 0 };
      this.#episodes.set(condition, { startMs, lastMs: nowMs, total: total + amount });
    } else if (episode !== undefined && nowMs - episode.lastMs >= quietMs) {
      this.#episodes.delete(condition);
      logger.info({ [unit]: episode.total, durationMs: Math.round(episode.lastMs - episode.startMs) }, end);
    }
  }
}
