import type { IncomingMessage } from 'node:http';
import { z } from 'zod';
import { done, refused } from '../../../errors/outcome.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Admission, SubjectAuthenticators, VisitorRefusal } from '../../authenticators.ts';
import { Cookie, randomId } from '../cookie.ts';
import type { Session } from '../sessions.ts';
import { admit, type AdmitDeps } from './admit.ts';
import { newChecks, Provider } from './provider.ts';
import { TokenSession } from './token-session.ts';

/** Binds a sealed `state` to its purpose. No user or device can have this name. */
const sealName = '$login';
const pendingMinutes = 15;

const pendingLogin = z.object({
  browser: z.string(),
  issuer: z.string(),
  next: z.string(),
  untilMs: z.number(),
  redirectUri: z.string(),
  verifier: z.string(),
  nonce: z.string(),
});
type PendingLogin = z.output<typeof pendingLogin>;

const unknownIssuer = refused('UNAUTHORIZED', "this server's auth.oidc has no such issuer with a clientId");
const notPending = refused('UNAUTHORIZED', 'this server did not start the login; log in again');
const otherBrowser = refused(
  'UNAUTHORIZED',
  'the login was started in another browser, or cookies are blocked; log in again',
);
const tooLate = refused('UNAUTHORIZED', `the login took more than ${pendingMinutes} minutes; log in again`);

export interface FinishedLogin {
  /** The page that the visitor asked for. Undefined if the login is not this browser's. */
  readonly next?: string;
  readonly outcome: Admission<{ readonly session: Session; readonly redirectUri: string }>;
}

/**
 * Runs the authorization code flow. The server stores nothing for a pending login, so unfinished logins cannot displace others.
 * It seals the login's data into the `state` parameter instead, together with the value of a cookie that identifies the browser.
 */
export class SingleSignOn {
  readonly #subjects: SubjectAuthenticators;
  readonly #deps: AdmitDeps;
  readonly #providers: readonly Provider[];
  /** Unlike the session cookie, this cookie must accompany the provider's cross-site redirect. */
  readonly #cookie: Cookie;

  constructor(
    subjects: SubjectAuthenticators,
    {
      clock,
      closed,
      basePath,
    }: { readonly clock: Clock; readonly closed: AbortSignal; readonly basePath: string },
  ) {
    this.#subjects = subjects;
    this.#deps = { byToken: subjects.byToken, clock, closed };
    this.#providers = subjects.issuers.flatMap((settings) =>
      settings.clientId === undefined ? [] : new Provider(settings, settings.clientId, closed),
    );
    this.#cookie = new Cookie('flotilla-login', `${basePath}/login`, 'Lax');
  }

  /** Returns the URL of the provider's login page, and the `Set-Cookie` value that binds the login to this browser. */
  async start(
    request: IncomingMessage,
    {
      issuer,
      next,
      redirectUri,
    }: { readonly issuer: string; readonly next: string; readonly redirectUri: string },
  ): Promise<Admission<{ readonly url: string; readonly cookie: string }>> {
    const provider = this.#providerOf(issuer);
    if (provider === undefined) return unknownIssuer;
    // A browser keeps its id, so that it can log in from several tabs at once.
    const known = this.#cookie.read(request);
    const browser = /^[0-9a-f]{64}$/.test(known) ? known : randomId();
    const untilMs = this.#deps.clock.wallMs() + pendingMinutes * 60_000;
    const pending: PendingLogin = { browser, issuer, next, untilMs, ...newChecks(redirectUri) };
    const state = this.#subjects.sealer
      .seal(sealName, Buffer.from(JSON.stringify(pending)))
      .toString('base64url');
    const url = await provider.authorizationUrl(pending, state);
    return url.kind === 'done'
      ? done({ url: url.value, cookie: this.#cookie.set(request, browser, redirectUri) })
      : url;
  }

  /**
   * Completes a login with the query of the provider's redirect.
   * @param onEnd is called if a refusal ends the session later
   */
  async finish(
    request: IncomingMessage,
    query: URLSearchParams,
    onEnd: (refusal: VisitorRefusal) => void,
  ): Promise<FinishedLogin> {
    const state = query.get('state') ?? '';
    const pending = this.#open(state);
    const provider = pending && this.#providerOf(pending.issuer);
    if (pending === undefined || provider === undefined) return { outcome: notPending };
    if (pending.browser !== this.#cookie.read(request)) return { outcome: otherBrowser };
    const { next, untilMs, redirectUri } = pending;
    const tokens =
      this.#deps.clock.wallMs() < untilMs ? await provider.redeem(query, pending, state) : tooLate;
    if (tokens.kind !== 'done') return { next, outcome: tokens };
    const admitted = await admit(tokens.value, provider.settings, this.#deps);
    if (admitted.kind !== 'done') return { next, outcome: admitted };
    const session = new TokenSession(admitted.value, tokens.value.refreshToken, {
      ...this.#deps,
      provider,
      onEnd,
    });
    return { next, outcome: done({ session, redirectUri }) };
  }

  #providerOf(issuer: string): Provider | undefined {
    return this.#providers.find(({ settings }) => settings.issuer === issuer);
  }

  #open(state: string): PendingLogin | undefined {
    const text = this.#subjects.sealer.open(sealName, Buffer.from(state, 'base64url'))?.toString();
    return text === undefined ? undefined : pendingLogin.safeParse(JSON.parse(text)).data;
  }
}
