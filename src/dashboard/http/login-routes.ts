import { setMaxListeners } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import type { Clock } from '../../runtime/clock.ts';
import type { SubjectAuthenticators, VisitorRefusal } from '../authenticators.ts';
import type { Page } from '../pages/layout.ts';
import { forwardingPage, loginPage } from '../pages/login-page.ts';
import type { BasePath } from './base-path.ts';
import { loginOriginOf, pageOriginOf } from './browser.ts';
import type { Login, LoginDeps } from './login.ts';
import type { SingleSignOn } from './oidc/single-sign-on.ts';
import { htmlResponse, redirect, type HttpResponse } from './response.ts';

const callbackPath = '/login/callback';
/** Limits the path to open after a login through a provider, because it travels in the URL of the provider's login page. */
const nextCharsMax = 1000;

interface LoginRoutesDeps extends LoginDeps {
  readonly clock: Clock;
  readonly login: Login;
  readonly publicOrigin: string | undefined;
  readonly basePath: BasePath;
  /** Renders the HTML document of a page for a visitor who is not logged in. */
  readonly render: (page: Page) => string;
}

/** Handles the requests below `/login`. */
export class LoginRoutes implements Disposable {
  readonly #deps: LoginRoutesDeps;
  /** The issuers that offer a login. */
  readonly #issuers: readonly string[];
  readonly #closed = new AbortController();
  #singleSignOn: Promise<SingleSignOn> | undefined;

  constructor(deps: LoginRoutesDeps) {
    this.#deps = deps;
    // Each call to a provider listens to the signal.
    setMaxListeners(0, this.#closed.signal);
    this.#issuers = (deps.subjects?.issuers ?? []).flatMap(({ issuer, clientId }) =>
      clientId === undefined ? [] : issuer,
    );
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
  }

  async show(request: IncomingMessage, { pathname, searchParams: query }: URL): Promise<HttpResponse> {
    const singleSignOn =
      pathname === callbackPath && request.method === 'GET' ? this.#singleSignOnFor(request) : undefined;
    if (singleSignOn !== undefined) return this.#finish(request, query, await singleSignOn);
    const session = await this.#deps.login.sessions.find(request)?.authenticate();
    const notice =
      session?.kind === 'refused' ? `You are no longer logged in: ${session.message}` : undefined;
    return this.#loginPage(request, query.get('next'), { notice });
  }

  async post(request: IncomingMessage, form: URLSearchParams): Promise<HttpResponse> {
    const { login } = this.#deps;
    const next = localPath(form.get('next'));
    if (login.transportProblem(request) !== undefined) return this.#loginPage(request, next);
    const singleSignOn = form.has('issuer') ? this.#singleSignOnFor(request) : undefined;
    if (singleSignOn !== undefined)
      return this.#start(request, { issuer: form.get('issuer') ?? '', next }, await singleSignOn);
    const session = login.byKeys(request, form);
    if (session.kind !== 'done') return this.#loginPage(request, next, { fault: session });
    return redirect(next, {
      'set-cookie': login.sessions.begin(session.value, request, pageOriginOf(request)),
    });
  }

  /** Returns undefined unless this connection may log in through a provider. The first such login loads openid-client. */
  #singleSignOnFor(request: IncomingMessage): Promise<SingleSignOn> | undefined {
    const { subjects, login } = this.#deps;
    if (subjects === undefined || this.#issuers.length === 0 || login.transportProblem(request) !== undefined)
      return undefined;
    return (this.#singleSignOn ??= this.#load(subjects));
  }

  async #load(subjects: SubjectAuthenticators): Promise<SingleSignOn> {
    const { clock, basePath } = this.#deps;
    const loaded = await import('./oidc/single-sign-on.ts');
    return new loaded.SingleSignOn(subjects, { clock, closed: this.#closed.signal, basePath: basePath.path });
  }

  async #start(
    request: IncomingMessage,
    { issuer, next }: { readonly issuer: string; readonly next: string },
    singleSignOn: SingleSignOn,
  ): Promise<HttpResponse> {
    const { login, basePath, publicOrigin } = this.#deps;
    const origin = pageOriginOf(request);
    const root = (publicOrigin ?? origin) + basePath.path;
    // The provider returns the browser to the public URL, so the cookie must be set there.
    if ((publicOrigin ?? origin) !== origin)
      return this.#forward(`${root}/login?${new URLSearchParams({ next }).toString()}`);
    const short = next.length <= nextCharsMax ? next : localPath(null);
    const started =
      login.subjectProblem ??
      (await singleSignOn.start(request, { issuer, next: short, redirectUri: root + callbackPath }));
    if (started.kind !== 'done') return this.#refuse(request, next, started);
    return this.#forward(started.value.url, { 'set-cookie': started.value.cookie });
  }

  async #finish(
    request: IncomingMessage,
    query: URLSearchParams,
    singleSignOn: SingleSignOn,
  ): Promise<HttpResponse> {
    const { login, onFailedLogin } = this.#deps;
    const origin = loginOriginOf(request);
    const { next = null, outcome } = await singleSignOn.finish(request, query, (refusal) =>
      onFailedLogin('', origin, refusal),
    );
    if (outcome.kind !== 'done') return this.#refuse(request, next, outcome);
    const { session, redirectUri } = outcome.value;
    const root = redirectUri.slice(0, -callbackPath.length);
    return this.#forward(root + localPath(next), {
      'set-cookie': login.sessions.begin(session, request, root),
    });
  }

  /**
   * Sends the browser on from a page of this site, because a redirect would fail in both directions. The content security policy
   * forbids a form to redirect to the provider, and a redirect that continues the provider's would lack the session cookie.
   */
  #forward(url: string, headers: OutgoingHttpHeaders = {}): HttpResponse {
    const response = htmlResponse(200, this.#deps.render(forwardingPage(url)));
    return { ...response, headers: { ...headers, refresh: `0; url=${url}` } };
  }

  #refuse(request: IncomingMessage, next: string | null, fault: VisitorRefusal): HttpResponse {
    this.#deps.onFailedLogin('', loginOriginOf(request), fault);
    return this.#loginPage(request, next, { fault });
  }

  #loginPage(
    request: IncomingMessage,
    next: string | null,
    problems: { readonly fault?: VisitorRefusal; readonly notice?: string | undefined } = {},
  ): HttpResponse {
    const { login, render } = this.#deps;
    const page = loginPage({
      next: localPath(next),
      issuers: this.#issuers,
      transportProblem: login.transportProblem(request),
      certificate: login.byCertificate(request),
      ...problems,
    });
    return htmlResponse(page.status ?? 200, render(page));
  }
}

const base = 'http://localhost';

/** Returns the redirect target if it is a path on this site, and /cluster otherwise. This prevents open redirects. */
function localPath(path: string | null): string {
  if (path === null || !path.startsWith('/') || !URL.canParse(path, base)) return '/cluster';
  const url = new URL(path, base);
  return url.origin === base && !url.pathname.startsWith('//') ? url.pathname + url.search : '/cluster';
}
