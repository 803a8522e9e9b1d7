import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { refused, type Outcome, type Refusal } from '../../errors/outcome.ts';
import { isLoopback, joinAddress } from '../../net/address.ts';
import { parseKeyPair, type KeyPair } from '../../net/signature.ts';
import type { Visitor } from '../visit.ts';
import { LoginTries } from './login-tries.ts';
import { isEncrypted, Sessions, type Revocable } from './sessions.ts';

/** Authenticates an access key and secret key, and reports whether they belong to an administrator. */
export type Identify = (keys: KeyPair) => Outcome<Revocable & { readonly administrator: boolean }>;

/** Records a failed login in the audit log. `origin.address` is the browser's or proxy's end of the connection, as host:port. */
export type OnFailedLogin = (
  accessKey: string,
  origin: { readonly protocol: string; readonly address: string; readonly forwardedFor: string },
  refusal: Refusal,
) => void;

export interface LoginDeps {
  /** Verifies a user's access key and secret key. Undefined if authentication is disabled. */
  readonly identify: Identify | undefined;
  readonly onFailedLogin: OnFailedLogin;
}

/**
 * A dashboard visitor who is logged in, with the access key and secret key used for the login. `keys` is undefined if
 * authentication is disabled.
 */
export interface Identified extends Omit<Visitor, 'mayChange'> {
  readonly keys: KeyPair | undefined;
}

/** Logs cluster users in to the dashboard. If `identify` is undefined, authentication is disabled and every visitor is accepted. */
export class Login {
  readonly #identify: Identify | undefined;
  readonly #onFailedLogin: OnFailedLogin;
  readonly #sessions: Sessions;
  readonly #tries = new LoginTries();

  constructor({ identify, onFailedLogin }: LoginDeps, basePath = '') {
    this.#sessions = new Sessions(undefined, basePath);
    this.#identify = identify;
    this.#onFailedLogin = onFailedLogin;
  }

  get isNeeded(): boolean {
    return this.#identify !== undefined;
  }

  /**
   * Returns the logged-in visitor, or undefined if the request has no valid session. The user's credentials are verified again on
   * every request, so a disabled user loses access immediately.
   */
  visitorOf(request: IncomingMessage): Identified | undefined {
    if (this.#identify === undefined) return { user: undefined, isAdministrator: true, keys: undefined };
    const keys = this.#sessions.keysOf(request);
    const authenticated = keys && this.#identify(keys);
    if (keys === undefined || authenticated?.kind !== 'done') return undefined;
    return { user: keys.accessKey, isAdministrator: authenticated.value.administrator, keys };
  }

  /**
   * Returns an error message if a login on this connection would send the secret key over the network unencrypted. Returns
   * undefined if logging in is safe.
   */
  obstacleOf(request: IncomingMessage): string | undefined {
    if (isEncrypted(request) || isLocal(request)) return undefined;
    return 'Login is disabled on this connection because it would send your secret key unencrypted. Open this page over HTTPS (requires tls.certFile) or through a tunnel such as ssh -L or kubectl port-forward.';
  }

  /**
   * Verifies the credentials in the login form, starts a session, and returns the session's `Set-Cookie` value.
   * @throws FlotillaError UNAUTHORIZED, or the error that prevented the credentials from being verified
   */
  begin(request: IncomingMessage, form: URLSearchParams): string {
    // Count failed logins for each combination of address and access key. Users behind a proxy may share one address, and one
    // user's failures must not lock out the other users.
    const caller = `${clientAddressOf(request)} ${form.get('accessKey')?.trim()}`.slice(0, callerCharsMax);
    const waitMs = this.#tries.waitOf(caller);
    if (waitMs > 0)
      throw this.#refuse(
        request,
        form,
        `too many failed logins; retry in ${Math.ceil(waitMs / 60_000)} minutes`,
      );
    const keys = keysIn(form);
    const authenticated = keys && this.#identify?.(keys);
    if (keys !== undefined && authenticated?.kind === 'done') {
      this.#tries.succeeded(caller);
      return this.#sessions.begin(keys, request, authenticated.value);
    }
    if (authenticated?.kind === 'refused' && authenticated.code !== 'UNAUTHORIZED')
      throw new FlotillaError(authenticated.code, authenticated.message);
    this.#tries.failed(caller);
    throw this.#refuse(request, form, 'the access key is unknown or disabled, or the secret key is wrong');
  }

  #refuse(request: IncomingMessage, form: URLSearchParams, reason: string): FlotillaError {
    const { remoteAddress: host = '', remotePort: port = 0 } = request.socket;
    const client = clientAddressOf(request);
    this.#onFailedLogin(
      form.get('accessKey')?.trim() ?? '',
      {
        protocol: 'dashboard',
        address: joinAddress({ host, port }),
        forwardedFor: client === host ? '' : client,
      },
      refused('UNAUTHORIZED', reason),
    );
    return new FlotillaError('UNAUTHORIZED', reason);
  }

  /** Ends the session and returns a `Set-Cookie` value that clears its cookie. */
  end(request: IncomingMessage): string {
    return this.#sessions.end(request);
  }
}

const callerCharsMax = 256;

function isLocal({ socket }: IncomingMessage): boolean {
  return isLoopback(joinAddress({ host: socket.remoteAddress ?? '', port: 0 }));
}

/**
 * Returns the client's IP address. A request from this machine may have passed through a local reverse proxy. For local requests,
 * the function therefore prefers the last address in `X-Forwarded-For`.
 */
export function clientAddressOf(request: IncomingMessage): string {
  const forwarded =
    String(request.headers['x-forwarded-for'] ?? '')
      .split(',')
      .at(-1)
      ?.trim() ?? '';
  return isLocal(request) && isIP(forwarded) !== 0 ? forwarded : (request.socket.remoteAddress ?? '');
}

function keysIn(form: URLSearchParams): KeyPair | undefined {
  try {
    return parseKeyPair(`${form.get('accessKey')?.trim()}:${form.get('secretKey')?.trim()}`, 'login');
  } catch {
    return undefined;
  }
}
