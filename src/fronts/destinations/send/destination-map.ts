import type { Destination } from '../contracts.ts';

/** A map whose keys are destinations. It has one table for each kind, so that a lookup does not build a string. */
export class DestinationMap<T> {
  readonly #tables = { queue: new Map<string, T>(), topic: new Map<string, T>(), bare: new Map<string, T>() };

  get(destination: Destination): T | undefined {
    return this.#tableOf(destination).get(destination.name);
  }

  set(destination: Destination, value: T): void {
    this.#tableOf(destination).set(destination.name, value);
  }

  /** Deletes the destinations of all kinds with this name. */
  delete(name: string): void {
    for (const table of Object.values(this.#tables)) table.delete(name);
  }

  clear(): void {
    for (const table of Object.values(this.#tables)) table.clear();
  }

  #tableOf({ kind, isBare }: Destination): Map<string, T> {
    return this.#tables[isBare === true ? 'bare' : kind];
  }
}
