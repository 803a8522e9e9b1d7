import { timingSafeEqual } from 'node:crypto';
import { done, refused, type Checked } from '../../errors/outcome.ts';
import type { PasswordHash } from '../../model/identity/devices.ts';
import { nextTurn, type Clock } from '../../runtime/clock.ts';
import { LoginQueue, type LoginQueueLimits, type WaitingLogin } from './login-queue.ts';
import { defaultIterations, digestInThreadPool, digestOf } from './password-hash.ts';

const verifierLimits: LoginQueueLimits = { waiting: 20_000, waitMs: 10_000 };

/** The iterations that run in one turn of the event loop, which take a few milliseconds. */
const iterationsPerTurn = 2000;

/** Expensive hashes keep one thread busy, so a process that uses less than this is short of CPU. */
const starvedCores = 0.6;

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
  /** When the lane started to run, by the clock and by the process's CPU time. Undefined while the lane is idle. */
  since?: { readonly ms: number; readonly cpuMs: number } | undefined;
}

/**
 * Verifies passwords without blocking the event loop when a whole fleet reconnects. Cheap hashes run on the main thread, a few in each
 * turn. Expensive hashes have their own queue, and use only one thread of the pool, which also serves file reads.
 */
export class PasswordVerifier {
  readonly #clock: Clock;
  readonly #cpuMs: () => number;
  readonly #cheap: Lane;
  readonly #expensive: Lane;
  #iterations = 0;

  constructor(clock: Clock, limits = verifierLimits, cpuMs = processCpuMs) {
    this.#cpuMs = cpuMs;
    this.#clock = clock;
    this.#cheap = { queue: new LoginQueue(limits) };
    this.#expensive = { queue: new LoginQueue(limits) };
  }

  /** Whether expensive hashes are late and short of CPU, so that any work for new connections would delay them further. */
  get isCongested(): boolean {
    const { queue, since } = this.#expensive;
    if (since === undefined) return false;
    const nowMs = this.#clock.monotonicMs();
    return queue.isCongested(nowMs) && this.#cpuMs() - since.cpuMs < starvedCores * (nowMs - since.ms);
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
      if (lane.since === undefined) void this.#run(lane);
    });
  }

  async #run(lane: Lane): Promise<void> {
    const take = (): Verification | undefined => lane.queue.take(this.#clock.monotonicMs());
    lane.since = { ms: this.#clock.monotonicMs(), cpuMs: this.#cpuMs() };
    for (let next = take(); next !== undefined; next = take()) await next.run();
    lane.since = undefined;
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

function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

function isCheap({ iterations }: PasswordHash): boolean {
  return iterations <= iterationsPerTurn;
}
