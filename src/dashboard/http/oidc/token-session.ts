import { refused } from '../../../errors/outcome.ts';
import { tokenScheme } from '../../../net/signature.ts';
import type { Admission, LoginRights, VisitorRefusal } from '../../authenticators.ts';
import { randomId } from '../cookie.ts';
import { identified, type Identified, type VisitorCredentials } from '../identity.ts';
import type { Session } from '../sessions.ts';
import { admit, type AdmitDeps, type AdmittedToken } from './admit.ts';
import type { Provider } from './provider.ts';

/** A token is refreshed this long before it expires, or after half of a shorter lifetime. */
const refreshAheadMs = 60_000;
/** A request waits for the refresh only if the token expires within this time, because its calls to the cluster could fail. */
const urgentMs = 15_000;
/** The shortest time between the end of one refresh and the start of the next. */
const pauseMs = 1000;

export interface TokenSessionDeps extends AdmitDeps {
  readonly provider: Provider;
  /** Called once if a refusal ends the session. */
  readonly onEnd: (refusal: VisitorRefusal) => void;
}

/**
 * A login through a provider. Its tokens never leave the server, except to the cluster and the provider (S84). Requests trigger
 * the refresh, so an idle session has no timer, and a live page keeps its session fresh.
 */
export class TokenSession implements Session {
  readonly owner: string;
  readonly #deps: TokenSessionDeps;
  /** The first login without its expiry. It notices a revocation even if the user has been restored since. */
  readonly #login: LoginRights;
  readonly #credentials: VisitorCredentials = {
    id: randomId(),
    authorization: () => `${tokenScheme} ${this.#token}`,
  };
  #token = '';
  #refreshToken: string | undefined;
  #expiresAtMs = 0;
  #refreshAtMs = 0;
  #pausedUntilMs = -Infinity;
  #refreshing: Promise<void> | undefined;
  /** Why the last refresh has failed, if a retry may succeed. */
  #outage: VisitorRefusal | undefined;
  #ended: VisitorRefusal | undefined;

  constructor(admitted: AdmittedToken, refreshToken: string | undefined, deps: TokenSessionDeps) {
    const { rights } = admitted;
    this.owner = ownerOf(rights);
    this.#deps = deps;
    this.#login = rights.lasting ?? rights;
    this.#refreshToken = refreshToken;
    this.#use(admitted);
  }

  async authenticate(): Promise<Admission<Identified>> {
    let login = this.#check();
    const nowMs = this.#deps.clock.wallMs();
    if (login.kind !== 'done' || nowMs >= this.#refreshAtMs) {
      const refreshing = this.#refresh();
      if (login.kind !== 'done' || this.#expiresAtMs - nowMs < urgentMs) {
        await refreshing;
        login = this.#check();
      }
    }
    if (login.kind === 'done') return identified(login.value, this.#credentials);
    if (this.#refreshToken !== undefined) return this.#outage ?? login;
    return login.code === 'UNAUTHORIZED' ? this.#end(login) : login;
  }

  #check(): Admission<LoginRights> {
    const { isRevoked, lapse, user } = this.#login;
    if (isRevoked === true)
      this.#end(refused('UNAUTHORIZED', lapse ?? `user ${user} was disabled or deleted`));
    return this.#ended ?? this.#deps.byToken(this.#token);
  }

  #use({ token, rights }: AdmittedToken): void {
    const nowMs = this.#deps.clock.wallMs();
    this.#token = token;
    this.#expiresAtMs = rights.subject?.expiresAtMs ?? nowMs;
    this.#refreshAtMs = this.#expiresAtMs - Math.min(refreshAheadMs, (this.#expiresAtMs - nowMs) / 2);
  }

  /** Concurrent requests share one refresh, because a provider may revoke a login whose refresh token is used twice. */
  #refresh(): Promise<void> | undefined {
    const { clock } = this.#deps;
    if (this.#refreshToken === undefined || clock.monotonicMs() < this.#pausedUntilMs) return undefined;
    return (this.#refreshing ??= this.#renew(this.#refreshToken).then((refusal) => {
      this.#refreshing = undefined;
      this.#pausedUntilMs = clock.monotonicMs() + pauseMs;
      this.#outage = refusal;
      if (refusal?.code === 'UNAUTHORIZED') this.#end(refusal);
    }));
  }

  async #renew(refreshToken: string): Promise<VisitorRefusal | undefined> {
    const { provider } = this.#deps;
    const tokens = await provider.refresh(refreshToken);
    if (tokens.kind !== 'done') return tokens;
    if (this.#ended !== undefined) return undefined;
    this.#refreshToken = tokens.value.refreshToken ?? refreshToken;
    const admitted = await admit(tokens.value, provider.settings, this.#deps);
    if (admitted.kind !== 'done') return admitted;
    if (ownerOf(admitted.value.rights) !== this.owner)
      return refused('UNAUTHORIZED', 'the refreshed token maps to another user or subject');
    this.#use(admitted.value);
    return undefined;
  }

  #end(refusal: VisitorRefusal): VisitorRefusal {
    if (this.#ended !== undefined) return this.#ended;
    const { user, subject } = this.#login;
    this.#ended = { ...refusal, user, subject: subject?.name ?? '' };
    this.#refreshToken = undefined;
    this.#deps.onEnd(this.#ended);
    return this.#ended;
  }
}

function ownerOf({ user, subject }: LoginRights): string {
  return JSON.stringify([user, subject?.issuer, subject?.name]);
}
