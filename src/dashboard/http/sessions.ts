import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { KeyPair } from '../../net/signature.ts';

const sessionsMax = 100;
/** This limit applies only while the table is full. */
const sessionsPerUser = 10;
/** A session expires after `idleMs` without a request, and after `ageMs` regardless of activity. */
const idleMs = 60 * 60_000;
const ageMs = 24 * 60 * 60_000;

export interface Revocable {
  /** Whether the user has been deleted or disabled since the login, even if only briefly. @default false */
  readonly isRevoked?: boolean | undefined;
}

interface Session {
  readonly keys: KeyPair;
  readonly login: Revocable;
  readonly begunMs: number;
  usedMs: number;
}

/** The dashboard's login sessions. They are kept only in memory, so restarting the process logs out all users. */
export class Sessions {
  /** The sessions by id. The map is ordered by last use, so the least recently used session comes first and is evicted first. */
  readonly #sessions = new Map<string, Session>();
  readonly #now: () => number;
  readonly #cookieRules: string;

  /** @param now returns the monotonic time in milliseconds */
  constructor(now: () => number = () => performance.now(), basePath = '') {
    this.#cookieRules = `Path=${basePath || '/'}; HttpOnly; SameSite=Strict`;
    this.#now = now;
  }

  /** Starts a session and returns its cookie. */
  begin(keys: KeyPair, request: IncomingMessage, login: Revocable): string {
    const id = randomBytes(32).toString('hex');
    const nowMs = this.#now();
    this.#sessions.set(id, { keys, login, begunMs: nowMs, usedMs: nowMs });
    if (this.#sessions.size > sessionsMax) this.#evict(keys.accessKey);
    // Decide whether the cookie is `Secure` from the login request's `Origin` header. Behind a reverse proxy, only that header
    // shows whether the browser uses HTTPS.
    const isHttps = request.headers.origin?.startsWith('https:') ?? isEncrypted(request);
    return `${cookieName(request)}=${id}; ${this.#cookieRules}${isHttps ? '; Secure' : ''}`;
  }

  /** Returns the access key and secret key of the user who is logged in, or undefined if the request has no valid session. */
  keysOf(request: IncomingMessage): KeyPair | undefined {
    const id = cookieOf(request);
    const session = this.#sessions.get(id);
    if (session === undefined) return undefined;
    this.#sessions.delete(id);
    if (session.login.isRevoked === true) return undefined;
    const nowMs = this.#now();
    if (nowMs - session.usedMs > idleMs || nowMs - session.begunMs > ageMs) return undefined;
    session.usedMs = nowMs;
    this.#sessions.set(id, session);
    return session.keys;
  }

  /** Ends the session and returns a `Set-Cookie` value that clears its cookie. */
  end(request: IncomingMessage): string {
    this.#sessions.delete(cookieOf(request));
    return `${cookieName(request)}=; Max-Age=0; ${this.#cookieRules}`;
  }

  /** A user with many sessions loses one of its own, so that its repeated logins cannot log out everyone else. */
  #evict(user: string): void {
    const own = [...this.#sessions].filter(([, { keys }]) => keys.accessKey === user);
    const [oldest] = own.length > sessionsPerUser ? own : this.#sessions;
    if (oldest !== undefined) this.#sessions.delete(oldest[0]);
  }
}

/** Whether the connection uses TLS. */
export function isEncrypted({ socket }: IncomingMessage): boolean {
  return 'encrypted' in socket && socket.encrypted === true;
}

/**
 * Returns the name of the session cookie. The name includes the port, because browsers share cookies among all ports of a host,
 * and several brokers may run on one host.
 */
function cookieName({ socket }: IncomingMessage): string {
  return `flotilla-${socket.localPort}`;
}

function cookieOf(request: IncomingMessage): string {
  const wanted = `${cookieName(request)}=`;
  const cookies = (request.headers.cookie ?? '').split(';').map((cookie) => cookie.trim());
  return cookies.find((cookie) => cookie.startsWith(wanted))?.slice(wanted.length) ?? '';
}
