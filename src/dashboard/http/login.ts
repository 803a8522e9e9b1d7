import type { IncomingMessage } from 'node:http';
import { done, refused } from '../../errors/outcome.ts';
import { isLoopback } from '../../net/address.ts';
import { forwardedCertificateScheme, parseKeyPair, type KeyPair } from '../../net/signature.ts';
import { securityOf, type ClientCertificate } from '../../net/socket-security.ts';
import type { Admission, Authenticators, LoginRights, VisitorRefusal } from '../authenticators.ts';
import { clientAddressOf, isEncrypted, isLocal, loginOriginOf } from './browser.ts';
import { anonymous, identified, type Identified } from './identity.ts';
import { LoginTries } from './login-tries.ts';
import { Sessions, type Session } from './sessions.ts';

export interface LoginDeps extends Authenticators {
  /**
   * Returns the addresses to which the dashboard sends its requests, in order of preference. Each address is a client port that
   * accepts requests for any part of the cluster.
   */
  readonly addresses: () => readonly string[];
}

const callerCharsMax = 256;
const revoked = refused('UNAUTHORIZED', 'the user was disabled or deleted, or its secret key was replaced');
const plaintextCalls = refused(
  'UNAUTHORIZED',
  'the dashboard needs TLS to call the brokers with a token or a certificate; set tls.caFile on this server',
);

/** Authenticates the dashboard's visitors. If `identify` is undefined, authentication is disabled and every visitor is accepted. */
export class Login {
  readonly sessions: Sessions;
  readonly #deps: LoginDeps;
  readonly #tries = new LoginTries();
  /** The refused certificates that are in the audit log. Each connection has its own object. */
  readonly #recorded = new WeakSet<ClientCertificate>();

  constructor(deps: LoginDeps, basePath = '') {
    this.sessions = new Sessions(undefined, basePath);
    this.#deps = deps;
  }

  get isNeeded(): boolean {
    return this.#deps.identify !== undefined;
  }

  /** Why the dashboard cannot act for the holders of tokens and certificates, or undefined if it can. */
  get subjectProblem(): VisitorRefusal | undefined {
    const { subjects, addresses } = this.#deps;
    return subjects?.mayCallRemotely === true || addresses().every(isLoopback) ? undefined : plaintextCalls;
  }

  /**
   * Returns the visitor of the request's session, or else of its client certificate. The credentials are verified again on every
   * request, so a disabled user loses access immediately.
   */
  async visitorOf(request: IncomingMessage): Promise<Identified | undefined> {
    if (!this.isNeeded) return anonymous;
    const session = await this.sessions.find(request)?.authenticate();
    if (session?.kind === 'done') return session.value;
    // Unlike the session cookie, a certificate also accompanies the requests that another site starts (S84).
    if (request.headers['sec-fetch-site'] === 'cross-site') return undefined;
    const certificate = this.byCertificate(request);
    return certificate?.kind === 'done' ? certificate.value : undefined;
  }

  /** Authenticates the connection's client certificate. Returns undefined if it has none. */
  byCertificate(request: IncomingMessage): Admission<Identified> | undefined {
    const certificate = securityOf(request.socket)?.certificate;
    const login = certificate && (this.subjectProblem ?? this.#deps.subjects?.byCertificate(certificate));
    if (certificate === undefined || login === undefined) return undefined;
    if (login.kind === 'done') {
      const { rights, forward } = login.value;
      const authorization = (): string => `${forwardedCertificateScheme} ${forward()}`;
      return identified(rights, { id: JSON.stringify(certificate), authorization });
    }
    if (login.code === 'UNAUTHORIZED' && !this.#recorded.has(certificate)) {
      this.#recorded.add(certificate);
      this.#deps.onFailedLogin('', loginOriginOf(request), login);
    }
    return login;
  }

  /**
   * Returns an error message if a login on this connection would send its secrets over the network unencrypted. Returns undefined
   * if logging in is safe.
   */
  transportProblem(request: IncomingMessage): string | undefined {
    if (isEncrypted(request) || isLocal(request)) return undefined;
    return 'Login is disabled on this connection because it would send your secret key or session unencrypted. Open this page over HTTPS (requires tls.certFile) or through a tunnel such as ssh -L or kubectl port-forward.';
  }

  /** Verifies the access key and secret key in the login form. */
  byKeys(request: IncomingMessage, form: URLSearchParams): Admission<Session> {
    const accessKey = form.get('accessKey')?.trim() ?? '';
    const refuse = (reason: string): VisitorRefusal => {
      const refusal = refused('UNAUTHORIZED', reason);
      this.#deps.onFailedLogin(accessKey, loginOriginOf(request), refusal);
      return refusal;
    };
    // Count failed logins for each combination of address and access key. Users behind a proxy may share one address, and one
    // user's failures must not lock out the other users.
    const caller = `${clientAddressOf(request)} ${accessKey}`.slice(0, callerCharsMax);
    const waitMs = this.#tries.waitOf(caller);
    if (waitMs > 0) return refuse(`too many failed logins; retry in ${Math.ceil(waitMs / 60_000)} minutes`);
    const keys = keysIn(accessKey, form);
    const login = keys && this.#deps.identify?.(keys);
    if (keys !== undefined && login?.kind === 'done') {
      this.#tries.succeeded(caller);
      return done(this.#keySession(keys, login.value));
    }
    if (login?.kind === 'refused' && login.code !== 'UNAUTHORIZED') return login;
    this.#tries.failed(caller);
    return refuse('the access key is unknown or disabled, or the secret key is wrong');
  }

  #keySession(keys: KeyPair, first: LoginRights): Session {
    const credentials = { id: keys.secretKey.toString('hex'), keys };
    return {
      owner: keys.accessKey,
      authenticate: () => {
        const login = first.isRevoked === true ? revoked : this.#deps.identify?.(keys);
        if (login?.kind === 'done') return identified(login.value, credentials);
        return login?.kind === 'refused' && login.code !== 'UNAUTHORIZED' ? login : revoked;
      },
    };
  }
}

function keysIn(accessKey: string, form: URLSearchParams): KeyPair | undefined {
  try {
    return parseKeyPair(`${accessKey}:${form.get('secretKey')?.trim()}`, 'login');
  } catch {
    return undefined;
  }
}
