/** A login that waits for the verification of its password. */
export interface WaitingLogin {
  readonly sinceMs: number;
  readonly hasLeft: () => boolean;
  refuse(): void;
}

export interface LoginQueueLimits {
  readonly waiting: number;
  readonly waitMs: number;
}

/** Once a share's oldest login has waited this long, its client may time out before the response, so the newest login goes first. */
export const newestFirstMs = 500;

/** A queue becomes congested when a login has waited this long, and stays so until it has been short for as long. */
export const congestedMs = 1500;
/** The number of waiting logins that keeps the verifier busy. */
const shortQueue = 1;

/** A bounded queue that serves its shares in rotation, and skips the logins whose clients have left. */
export class LoginQueue<Login extends WaitingLogin> {
  readonly #limits: LoginQueueLimits;
  /** The logins of each share, oldest first. The first share is the next to be served. */
  readonly #shares = new Map<string, Login[]>();
  #size = 0;
  #congestedUntilMs = 0;

  constructor(limits: LoginQueueLimits) {
    this.#limits = limits;
  }

  /** Whether more logins would only wait until their clients time out. */
  isCongested(nowMs: number): boolean {
    if (this.#size <= shortQueue) return false;
    const isLate = ([oldest]: Login[]): boolean => nowMs - (oldest?.sinceMs ?? nowMs) >= congestedMs;
    if (nowMs >= this.#congestedUntilMs && ![...this.#shares.values()].some(isLate)) return false;
    this.#congestedUntilMs = nowMs + congestedMs;
    return true;
  }

  /** Adds a login. A full queue refuses the oldest login of its largest share. */
  add(share: string, login: Login): void {
    let logins = this.#shares.get(share) ?? [];
    this.#shares.set(share, logins);
    logins.push(login);
    this.#size += 1;
    if (this.#size <= this.#limits.waiting) return;
    for (const other of this.#shares.values()) if (other.length > logins.length) logins = other;
    this.#size -= 1;
    logins.shift()?.refuse();
  }

  /** Removes and returns the next login to verify. Refuses the logins that it skips. */
  take(nowMs: number): Login | undefined {
    for (const [share, logins] of this.#shares) {
      const before = logins.length;
      const login = this.#takeFrom(logins, nowMs);
      this.#size -= before - logins.length;
      this.#shares.delete(share);
      if (logins.length > 0) this.#shares.set(share, logins);
      if (login !== undefined) return login;
    }
    return undefined;
  }

  #takeFrom(logins: Login[], nowMs: number): Login | undefined {
    const isWanted = (login: Login): boolean =>
      nowMs - login.sinceMs < this.#limits.waitMs && !login.hasLeft();
    const skipped = [
      logins.splice(logins.findLastIndex(isWanted) + 1),
      logins.splice(0, logins.findIndex(isWanted)),
    ];
    for (const login of skipped.flat()) login.refuse();
    return nowMs - (logins[0]?.sinceMs ?? nowMs) < newestFirstMs ? logins.shift() : logins.pop();
  }
}
