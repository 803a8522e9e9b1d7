import type { Clock } from './clock.ts';

/** Waits for `work`, but for at most `ms`. */
export async function waitAtMost(
  clock: Pick<Clock, 'after'>,
  ms: number,
  work: Promise<unknown>,
): Promise<void> {
  let timer: Disposable | undefined;
  try {
    await Promise.race([work, new Promise<void>((resolve) => void (timer = clock.after(ms, resolve)))]);
  } finally {
    timer?.[Symbol.dispose]();
  }
}

const waitMs = 50;

/** A value whose computation may need the disk. A reader waits briefly for a new value, and otherwise gets the previous one. */
export class BackgroundValue<T> {
  readonly #clock: Pick<Clock, 'after'>;
  readonly #compute: () => Promise<T>;
  #value: T | undefined;
  #running: Promise<void> | undefined;

  constructor(clock: Pick<Clock, 'after'>, compute: () => Promise<T>) {
    this.#clock = clock;
    this.#compute = compute;
  }

  /** Returns undefined until a computation has succeeded. Failures are ignored, because the read path reports disk errors. */
  async read(): Promise<T | undefined> {
    this.#running ??= this.#compute()
      .then(
        (value) => void (this.#value = value),
        () => undefined,
      )
      .finally(() => (this.#running = undefined));
    await waitAtMost(this.#clock, waitMs, this.#running);
    return this.#value;
  }
}
