import type { HealthChecks } from '../metrics/health.ts';
import type { Readiness } from './readiness.ts';

/** A callback that receives the current startup phase of a replica, and the phase's progress in percent if that is known. */
export type OnPhase = (doing: string, percent?: number) => void;

/** Provides a broker's health checks, which are available even while the broker is still starting. */
export class Startup {
  #phase: string | undefined = 'locking its data directory';
  #readiness: Pick<Readiness, 'failure' | 'warnings'> | undefined;
  #unrouted = (): string | undefined => undefined;

  readonly onPhase: OnPhase = (doing, percent) => {
    this.#phase = percent === undefined ? doing : `${doing}: ${percent} %`;
  };

  /**
   * Marks startup as complete. From now on, the health checks use `readiness` to decide whether the broker is ready.
   * @param unrouted returns why clients should use other brokers, or undefined if they may use this one
   */
  finish(readiness: Pick<Readiness, 'failure' | 'warnings'>, unrouted: () => string | undefined): void {
    this.#phase = undefined;
    this.#readiness = readiness;
    this.#unrouted = unrouted;
  }

  readonly checks: HealthChecks = {
    live: [],
    startup: [{ name: 'recovery', failure: () => this.#phase }],
    ready: [{ name: 'replica', failure: () => this.#notReady() }],
    routed: [{ name: 'routed', failure: () => this.#unrouted() }],
    warnings: () => this.#readiness?.warnings() ?? [],
  };

  #notReady(): string | undefined {
    return this.#phase === undefined ? this.#readiness?.failure() : `starting: ${this.#phase}`;
  }
}
