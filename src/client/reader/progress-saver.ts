import { performance } from 'node:perf_hooks';
import { expect, optional } from '../arguments/expect.ts';
import type { Position } from '../messages/message.ts';
import { within } from '../wire/within.ts';
import type { Progress } from './reader.ts';
import { positions as positionsRule } from './rules.ts';

const saveMs = 1000;

/** Saves a reader's progress once a second, if it has changed. */
export class ProgressSaver {
  readonly #progress: Progress | undefined;
  readonly #topic: string;
  readonly #positions: () => readonly Position[];
  #savedMs = performance.now();
  #saved = '';

  constructor(progress: Progress | undefined, topic: string, positions: () => readonly Position[]) {
    this.#progress = progress;
    this.#topic = topic;
    this.#positions = positions;
  }

  async load(): Promise<readonly Position[]> {
    const loaded = await this.#progress?.load(this.#topic);
    expect('result of progress.load', loaded, optional(positionsRule));
    return loaded ?? [];
  }

  get isDue(): boolean {
    return this.#progress !== undefined && performance.now() - this.#savedMs >= saveMs;
  }

  /**
   * Keeps saving the reader's progress on schedule while the reader waits for messages. If a save becomes due before the promise
   * `next` settles, this method saves the progress. Otherwise it returns as soon as `next` settles.
   */
  async saveWhile(next: Promise<unknown>): Promise<void> {
    if (this.#progress === undefined || this.#key() === this.#saved) return;
    const settled = next.catch(() => undefined);
    await within(saveMs - (performance.now() - this.#savedMs), settled);
    if (this.isDue) await this.save();
  }

  async save(): Promise<void> {
    const key = this.#key();
    if (key === this.#saved) return;
    await this.#progress?.save(this.#topic, this.#positions());
    this.#saved = key;
    this.#savedMs = performance.now();
  }

  #key(): string {
    return this.#positions()
      .map(({ queueId, offset, history }) => `${queueId}:${offset}:${history}`)
      .join();
  }
}
