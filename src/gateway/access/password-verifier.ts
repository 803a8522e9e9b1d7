import { timingSafeEqual } from 'node:crypto';
import { done, refused, type Checked } from '../../errors/outcome.ts';
import type { PasswordHash } from '../../model/identity/devices.ts';
import { nextTurn, type Clock } from '../../runtime/clock.ts';
import { LoginQueue, type LoginQueueLimits, type WaitingLogin } from './login-queue.ts';
import { defaultIterations, digestInThreadPool, digestOf } from './password-hash.ts';

const verifierLimits: LoginQueueLimits = { waiting: 20_000, waitMs: 10_000 };

/** The iterations that run in one turn of the event loop, which take a few milliseconds. */
const iterationsPerTurn = 2000;

const busy = refused('OVERLOADED', 'too many devices are logging in at this broker; retry later');

export interface Applicant {
  /** Logins with different shares take turns. */
  readonly share: string;
  readonly hasLeft: () => boolean;
}

interface Verification extends WaitingLogin {
  /** Never rejects. */
  run(): Promise<void>;
}

interface Lane {
  readonly queue: LoginQueue<Verification>;
  isRunning: boolean;
}

/**
 * Verifies passwords without blocking the event loop when a whole fleet reconnects. Cheap hashes run on the main thread, a few in each
 * turn. Expensive hashes have their own queue, and use only one thread of the pool, which also serves file reads.
 */
export class PasswordVerifier {
  readonly #clock: Clock;
  readonly #cheap: Lane;
  readonly #expensive: Lane;
  #iterations = 0;

  constructor(clock: Clock, limits = verifierLimits) {
    this.#clock = clock;
    this.#cheap = { queue: new LoginQueue(limits), isRunning: false };
    this.#expensive = { queue: new LoginQueue(limits), isRunning: false };
  }

  /** Resolves to whether the password matches, or to a refusal if the queue is full or too slow, or the client has left. */
  verify(password: Buffer, hash: PasswordHash, { share, hasLeft }: Applicant): Promise<Checked<boolean>> {
    const lane = isCheap(hash) ? this.#cheap : this.#expensive;
    return new Promise((resolve, reject) => {
      lane.queue.add(share, {
        sinceMs: this.#clock.monotonicMs(),
        hasLeft,
        refuse: () => resolve(busy),
        run: () => this.#compare(password, hash).then(resolve, reject),
      });
      if (!lane.isRunning) void this.#run(lane);
    });
  }

  async #run(lane: Lane): Promise<void> {
    const take = (): Verification | undefined => lane.queue.take(this.#clock.monotonicMs());
    lane.isRunning = true;
    for (let next = take(); next !== undefined; next = take()) await next.run();
    lane.isRunning = false;
  }

  async #compare(password: Buffer, hash: PasswordHash): Promise<Checked<boolean>> {
    if (isCheap(hash)) await this.#pace(hash.iterations);
    const digest = isCheap(hash) ? digestOf(password, hash) : await digestInThreadPool(password, hash);
    return done(timingSafeEqual(digest, hash.digest));
  }

  async #pace(iterations: number): Promise<void> {
    this.#iterations += Math.max(iterations, defaultIterations);
    if (this.#iterations < iterationsPerTurn) return;
    this.#iterations = 0;
    await nextTurn(this.#clock);
  }
}

function isCheap({ iterations }: PasswordHash): boolean {
  return iterations <= iterationsPerTurn;
}
