import type { IncomingMessage } from 'node:http';
import type { Admission } from '../authenticators.ts';
import { Cookie, randomId } from './cookie.ts';
import type { Identified } from './identity.ts';

const sessionsMax = 100;
/** This limit applies only while the table is full. */
const sessionsPerOwner = 10;
/** A session expires after `idleMs` without a request, and after `ageMs` regardless of activity. */
const idleMs = 60 * 60_000;
const ageMs = 24 * 60 * 60_000;

export interface Session {
  /** Who has logged in: a user, or one of its subjects. */
  readonly owner: string;
  /** Authenticates the visitor for one request. */
  authenticate(): Admission<Identified> | Promise<Admission<Identified>>;
}

interface Entry {
  readonly session: Session;
  readonly begunMs: number;
  usedMs: number;
}

/** The dashboard's login sessions. They are kept only in memory, so restarting the process logs out all users. */
export class Sessions {
  /** The sessions by id. The map is ordered by last use, so the least recently used session comes first and is evicted first. */
  readonly #entries = new Map<string, Entry>();
  readonly #now: () => number;
  readonly #cookie: Cookie;

  /** @param now returns the monotonic time in milliseconds */
  constructor(now: () => number = () => performance.now(), basePath = '') {
    this.#cookie = new Cookie('flotilla', basePath || '/', 'Strict');
    this.#now = now;
  }

  /**
   * Starts a session and returns its `Set-Cookie` value.
   * @param url the dashboard's origin or any of its URLs, as the browser sees it
   */
  begin(session: Session, request: IncomingMessage, url: string): string {
    const id = randomId();
    const nowMs = this.#now();
    this.#entries.set(id, { session, begunMs: nowMs, usedMs: nowMs });
    if (this.#entries.size > sessionsMax) this.#evict(session.owner);
    return this.#cookie.set(request, id, url);
  }

  /** Returns the request's session, or undefined if it has none or the session has expired. */
  find(request: IncomingMessage): Session | undefined {
    const id = this.#cookie.read(request);
    const entry = this.#entries.get(id);
    if (entry === undefined) return undefined;
    this.#entries.delete(id);
    const nowMs = this.#now();
    if (nowMs - entry.usedMs > idleMs || nowMs - entry.begunMs > ageMs) return undefined;
    entry.usedMs = nowMs;
    this.#entries.set(id, entry);
    return entry.session;
  }

  /** Ends the session and returns a `Set-Cookie` value that clears its cookie. */
  end(request: IncomingMessage): string {
    this.#entries.delete(this.#cookie.read(request));
    return this.#cookie.clear(request);
  }

  /** An owner of many sessions loses one of its own, so that its repeated logins cannot log out everyone else. */
  #evict(owner: string): void {
    const own = [...this.#entries].filter(([, { session }]) => session.owner === owner);
    const [oldest] = own.length > sessionsPerOwner ? own : this.#entries;
    if (oldest !== undefined) this.#entries.delete(oldest[0]);
  }
}
