import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';

export function randomId(): string {
  return randomBytes(32).toString('hex');
}

/**
 * A cookie that scripts cannot read. Its name includes the port, because browsers share cookies among all ports of a host, and
 * several brokers may run on one host.
 */
export class Cookie {
  readonly #prefix: string;
  readonly #rules: string;

  constructor(prefix: string, path: string, sameSite: 'Strict' | 'Lax') {
    this.#prefix = prefix;
    this.#rules = `Path=${path}; HttpOnly; SameSite=${sameSite}`;
  }

  /** Returns the cookie's value, or '' if the request lacks it. */
  read(request: IncomingMessage): string {
    const wanted = `${this.#nameOf(request)}=`;
    const cookies = (request.headers.cookie ?? '').split(';').map((cookie) => cookie.trim());
    return cookies.find((cookie) => cookie.startsWith(wanted))?.slice(wanted.length) ?? '';
  }

  /**
   * Returns the `Set-Cookie` value that sets the cookie.
   * @param url the dashboard's origin or any of its URLs, as the browser sees it. If it uses HTTPS, the cookie is `Secure`.
   */
  set(request: IncomingMessage, value: string, url: string): string {
    return `${this.#nameOf(request)}=${value}; ${this.#rules}${url.startsWith('https:') ? '; Secure' : ''}`;
  }

  /** Returns the `Set-Cookie` value that clears the cookie. */
  clear(request: IncomingMessage): string {
    return `${this.#nameOf(request)}=; Max-Age=0; ${this.#rules}`;
  }

  #nameOf({ socket }: IncomingMessage): string {
    return `${this.#prefix}-${socket.localPort}`;
  }
}
