import { maySpend, type Share } from '../../store/share.ts';
import type { AnyOperation } from '../operations/operation.ts';

export interface RequestLimits {
  readonly requests: number;
  readonly bytes: number;
  /** A separate limit for small long polls, so that idle consumers cannot crowd out sends. @default they count as requests */
  readonly polls?: number | undefined;
}

export interface Sized {
  readonly operation: Pick<AnyOperation, 'waits'> | undefined;
  readonly bytes: number;
  /** The number of requests, if several are counted together. @default 1 */
  readonly count?: number;
}

const pollBytesMax = 2048;
const unshared: Share = { held: 0 };

/** Counts the requests that await a response. */
export class RequestBudget {
  readonly #limits: RequestLimits;
  readonly #used = { requests: { held: 0 }, bytes: { held: 0 }, polls: { held: 0 } };

  constructor(limits: RequestLimits) {
    this.#limits = limits;
  }

  get isEmpty(): boolean {
    return this.#used.requests.held + this.#used.polls.held === 0;
  }

  /** @param share the requests of the same owner, which may not hold more than is still free */
  hasRoom(request: Sized, share?: RequestBudget): boolean {
    if (this.#isPoll(request)) return this.#fits('polls', 1, share);
    return this.#fits('requests', request.count ?? 1, share) && this.#fits('bytes', request.bytes, share);
  }

  add(request: Sized, sign: 1 | -1): void {
    const { requests, bytes, polls } = this.#used;
    if (this.#isPoll(request)) polls.held += sign;
    else {
      requests.held += sign * (request.count ?? 1);
      bytes.held += sign * request.bytes;
    }
  }

  #fits(kind: keyof RequestLimits, more: number, share: RequestBudget | undefined): boolean {
    const left = (this.#limits[kind] ?? 0) - this.#used[kind].held;
    return maySpend(share === undefined ? unshared : share.#used[kind], more, left);
  }

  #isPoll({ operation, bytes }: Sized): boolean {
    return operation?.waits === true && bytes <= pollBytesMax && this.#limits.polls !== undefined;
  }
}
