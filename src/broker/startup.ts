import type { HealthChecks } from '../metrics/health.ts';
import type { Readiness } from './readiness.ts';

/** Called with what a starting replica does now, and how much of it is done if that is known. */
export type OnPhase = (doing: string, percent?: number) => void;

/** What the probes of a broker answer from its first moment on. */
export class Startup {
  #phase: string | undefined = 'locking its data directory';
  #readiness: Pick<Readiness, 'failure' | 'warnings'> | undefined;

  readonly onPhase: OnPhase = (doing, percent) => {
    this.#phase = percent === undefined ? doing : `${doing}: ${percent} %`;
  };

  /** The broker has recovered. From now on `readiness` decides whether it is ready. */
  finish(readiness: Pick<Readiness, 'failure' | 'warnings'>): void {
    this.#phase = undefined;
    this.#readiness = readiness;
  }

  readonly checks: HealthChecks = {
    live: [],
    startup: [{ name: 'recovery', failure: () => this.#phase }],
    ready: [{ name: 'replica', failure: () => this.#notReady() }],
    warnings: () => this.#readiness?.warnings() ?? [],
  };

  #notReady(): string | undefined {
    return this.#phase === undefined ? this.#readiness?.failure() : `starting: ${this.#phase}`;
  }
}
