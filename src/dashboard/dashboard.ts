import type { IncomingMessage, ServerResponse } from 'node:http';
import { FlotillaError, toError } from '../errors/flotilla-error.ts';
import type { ClusterEvents } from '../model/cluster-events.ts';
import type { ClusterView } from '../model/cluster.ts';
import type { Dialer } from '../net/dialer.ts';
import { failingFast } from '../proto/fail-fast.ts';
import { viaDashboard } from '../proto/forwarded-for.ts';
import type { Clock } from '../runtime/clock.ts';
import { fileResponse, htmlResponse, redirect, send, text, type HttpResponse } from './http/response.ts';
import { readAsset } from './http/assets.ts';
import { BasePath } from './http/base-path.ts';
import { clientAddressOf } from './http/browser.ts';
import { openIfLate } from './http/early-response.ts';
import { readForm } from './http/form.ts';
import { isOwnForm, isOwnHost } from './http/guard.ts';
import { dialerFor, type Identified } from './http/identity.ts';
import { waitParameter, withoutLateResponses } from './http/incomplete-page.ts';
import { LiveStreams, type LiveParts } from './http/live.ts';
import { LoginRoutes } from './http/login-routes.ts';
import { Login, type LoginDeps } from './http/login.ts';
import type { Download } from './download.ts';
import {
  remainderOf,
  commandsOf,
  documentOf,
  headingOf,
  lateOpeningOf,
  titleOf,
  type Frame,
  type Page,
} from './pages/layout.ts';
import { markup } from './pages/markup.ts';
import { problemPage } from './pages/problem-page.ts';
import { ClusterLink } from './read/cluster-link.ts';
import { Connections } from './read/connections.ts';
import { LinkPool } from './read/link-pool.ts';
import { GroupMemory } from './read/memory.ts';
import { missesMax } from './read/recent-facts.ts';
import { sections } from './sections.ts';
import type { OwnProcess, Visit } from './visit.ts';

export interface DashboardDeps extends LoginDeps {
  /** The broker or NameServer that serves the dashboard. */
  readonly process: OwnProcess;
  readonly clock: Clock;
  readonly view: () => ClusterView;
  readonly events: ClusterEvents;
  /** Connects to client ports without credentials. The dashboard adds those of each visitor. */
  readonly dialer: Dialer;
  /** Lower-case host names under which users reach this process. */
  readonly hosts: ReadonlySet<string>;
  /** The public URL of the dashboard behind a reverse proxy. */
  readonly publicUrl?: string | undefined;
  readonly mayChange: boolean;
}

/** A parsed request URL. For example, `/topics/orders` has the section `topics` and the path `orders`. */
interface Place {
  readonly url: URL;
  readonly section: string;
  readonly path: readonly string[];
}

/** Serves the web dashboard of one broker or NameServer. While no one visits the dashboard, it holds no connections or timers. */
export class Dashboard implements AsyncDisposable {
  readonly #deps: DashboardDeps;
  readonly #publicUrl: URL | undefined;
  readonly #basePath: BasePath;
  readonly #login: Login;
  readonly #loginRoutes: LoginRoutes;
  readonly #live: LiveStreams;
  readonly #links: LinkPool;
  readonly #memory = new GroupMemory();

  constructor(deps: DashboardDeps) {
    this.#deps = deps;
    this.#publicUrl = deps.publicUrl === undefined ? undefined : new URL(deps.publicUrl);
    this.#basePath = new BasePath(this.#publicUrl);
    this.#login = new Login(deps, this.#basePath.path);
    this.#loginRoutes = new LoginRoutes({
      ...deps,
      login: this.#login,
      publicOrigin: this.#publicUrl?.origin,
      basePath: this.#basePath,
      render: (page) => documentOf(page, this.#frameOf({ section: 'login' }, undefined)),
    });
    this.#live = new LiveStreams(deps.clock);
    this.#links = new LinkPool(deps.clock);
  }

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      const result = await this.#route(request, response);
      if (result !== undefined) send(response, this.#basePath.inResponse(result));
    } catch (error) {
      if (response.headersSent) response.destroy();
      else send(response, text(500, toError(error).message));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#live.close();
    this.#loginRoutes[Symbol.dispose]();
    await this.#links[Symbol.asyncDispose]();
  }

  /**
   * Dispatches an HTTP request. Returns the response to send, or undefined if this method has already responded.
   */
  async #route(request: IncomingMessage, response: ServerResponse): Promise<HttpResponse | undefined> {
    const place = placeOf(this.#basePath.strip(request.url ?? '/'));
    if (place === undefined) return text(400, 'malformed path');
    if (!this.#login.isNeeded && !isOwnHost(request.headers.host, this.#deps.hosts))
      return text(
        421,
        'Unknown host name. Use the IP address, or set dashboardUrl to the URL of your proxy.',
      );
    if (request.method === 'POST') return this.#post(request, place);
    if (request.method !== 'GET' && request.method !== 'HEAD')
      return {
        ...text(405, 'method not allowed; use GET, HEAD or POST'),
        headers: { allow: 'GET, HEAD, POST' },
      };
    if (place.section === 'assets')
      return (await readAsset(place.path.join('/'))) ?? text(404, 'no such file');
    if (place.section === '') return redirect('/cluster');
    return this.#show(request, response, place);
  }

  async #show(
    request: IncomingMessage,
    response: ServerResponse,
    place: Place,
  ): Promise<HttpResponse | undefined> {
    if (place.section === 'login') return this.#loginRoutes.show(request, place.url);
    const isStream = request.headers.accept === 'text/event-stream';
    if (isStream && this.#live.isFull)
      return text(503, 'too many live dashboard pages are open on this server; close one and retry');
    if (isStream) {
      await this.#live.serve(response, this.#partsOf(request, place));
      return undefined;
    }
    const visitor = await this.#login.visitorOf(request);
    if (visitor === undefined) {
      const next = new URLSearchParams({ next: place.url.pathname + place.url.search });
      return redirect(`/login?${next.toString()}`);
    }
    const frame = this.#frameOf(place, visitor);
    const opening = (): string =>
      this.#basePath.inMarkup(lateOpeningOf(headingOf(place.section, place.path).heading, frame));
    const { clock } = this.#deps;
    const render = (signal?: AbortSignal): Promise<Page | Download> => this.#pageOf(place, visitor, signal);
    let page: Page | Download;
    if (!isBrowserPage(request, place)) page = await render();
    else if (waitsForCluster(place)) page = await openIfLate(render(), { response, clock, opening });
    else page = await withoutLateResponses(render, { clock, url: place.url });
    if ('fileName' in page) return fileResponse(page);
    if (!response.headersSent) return this.#documentResponse(page, place, visitor);
    response.end(this.#basePath.inMarkup(remainderOf(page, frame)));
    return undefined;
  }

  /**
   * Returns the function that renders each refresh of a live (self-updating) page. The function hides up to two consecutive
   * transient errors by returning the previous content. From the third error on, it shows the error in one of two ways:
   * - If the error page has an `interruption` notice, the notice appears above the last successfully rendered content.
   * - Otherwise, the error page replaces the content.
   */
  #partsOf(request: IncomingMessage, place: Place): () => Promise<LiveParts | undefined> {
    let shown: LiveParts = {};
    let misses = 0;
    let whole: Page | undefined;
    return async () => {
      const watcher = await this.#login.visitorOf(request);
      const page = watcher && (await this.#pageOf(place, watcher));
      if (page === undefined || !('main' in page)) return undefined;
      misses = page.isMiss === true ? misses + 1 : 0;
      if (misses > 0 && misses < missesMax) return shown;
      if (misses === 0) whole = page;
      const now = page.interruption !== undefined && whole !== undefined ? interrupted(whole, page) : page;
      const title = titleOf(now, this.#deps.view().clusterName);
      shown = { title, commands: commandsOf(now).text, page: this.#basePath.inMarkup(now.main.text) };
      // A page that is not live, such as a search result, stops updating once it is complete.
      return now.isLive ? shown : { ...shown, final: '' };
    };
  }

  async #pageOf(place: Place, visitor: Identified, signal?: AbortSignal): Promise<Page | Download> {
    const heading = headingOf(place.section, place.path);
    try {
      const page = await sections.get(place.section)?.show(this.#visitOf(place, visitor, { signal }));
      if (page !== undefined) return page;
      const problem = new FlotillaError('USAGE', `page ${place.url.pathname} does not exist`);
      return problemPage(404, problem, heading);
    } catch (error) {
      return problemPage(200, error, heading);
    }
  }

  /**
   * A change waits for an election, so that it survives a failover. A page reports a leaderless broker group at once.
   * @param changedFrom if the request is a change, the browser's IP address for the audit log
   * @param signal aborts when the page stops waiting for the cluster
   */
  #visitOf(
    { path, url }: Place,
    identified: Identified,
    {
      changedFrom,
      signal,
    }: { readonly changedFrom?: string | undefined; readonly signal?: AbortSignal | undefined },
  ): Visit {
    const { process, view, events, dialer, addresses, mayChange } = this.#deps;
    const { user, isAdministrator, credentials } = identified;
    const connections = this.#links.linkOf([changedFrom, user, credentials.id, addresses()], () => {
      const own = dialerFor(credentials, dialer, this.#deps.subjects?.mayCallRemotely === true);
      return new Connections(
        changedFrom === undefined ? failingFast(own) : viaDashboard(own, changedFrom),
        addresses(),
        view,
      );
    });
    const link = new ClusterLink(connections, signal);
    const visitor = { user, isAdministrator, mayChange };
    const sources = { process, view: view(), link, events, memory: this.#memory };
    return { path, query: url.searchParams, visitor, ...sources };
  }

  async #post(request: IncomingMessage, place: Place): Promise<HttpResponse> {
    const { section } = place;
    if (!isOwnForm(request, this.#publicUrl))
      return text(
        403,
        'Cross-origin form submission refused. If the dashboard is behind a reverse proxy, set dashboardUrl.',
      );
    const form = await readForm(request);
    if (form === undefined) return text(413, 'The form is too large.');
    if (section === 'logout') return redirect('/login', { 'set-cookie': this.#login.sessions.end(request) });
    return section === 'login' ? this.#loginRoutes.post(request, form) : this.#change(request, place, form);
  }

  async #change(request: IncomingMessage, place: Place, form: URLSearchParams): Promise<HttpResponse> {
    const visitor = await this.#login.visitorOf(request);
    if (visitor === undefined) return redirect('/login');
    if (!this.#deps.mayChange)
      return text(
        403,
        'This dashboard is read-only. To allow changes, set the configuration key `dashboard` to `change`.',
      );
    try {
      const next = await sections
        .get(place.section)
        ?.change?.(this.#visitOf(place, visitor, { changedFrom: clientAddressOf(request) }), form);
      if (next === undefined) return text(404, 'no such form');
      if (typeof next === 'string') return redirect(next);
      return 'fileName' in next ? fileResponse(next) : this.#documentResponse(next, place, visitor);
    } catch (error) {
      const page = problemPage(409, error, headingOf(place.section, place.path));
      return this.#documentResponse(page, place, visitor);
    }
  }

  #documentResponse(
    page: Page,
    place: Pick<Place, 'section'>,
    visitor: Identified | undefined,
  ): HttpResponse {
    return htmlResponse(page.status ?? 200, documentOf(page, this.#frameOf(place, visitor)));
  }

  #frameOf({ section }: Pick<Place, 'section'>, visitor: Identified | undefined): Frame {
    const { process, view } = this.#deps;
    return {
      clusterName: view().clusterName,
      servedBy: process.name,
      section,
      user: visitor?.user,
      subject: visitor?.subject,
    };
  }
}

/** Whether a browser is opening a page, as opposed to a download or a request from a script. */
function isBrowserPage({ method, headers }: IncomingMessage, { url }: Place): boolean {
  return method === 'GET' && headers.accept?.includes('text/html') === true && !url.searchParams.has('as');
}

function waitsForCluster({ section, path, url: { searchParams: query } }: Place): boolean {
  return query.has(waitParameter) || sections.get(section)?.waitsForCluster?.({ path, query }) === true;
}

function interrupted(before: Page, { interruption }: Page): Page {
  return { ...before, main: markup`${interruption}${before.main}` };
}

const base = 'http://localhost';

function placeOf(target: string): Place | undefined {
  if (!URL.canParse(target, base)) return undefined;
  const url = new URL(target, base);
  try {
    const [section = '', ...path] = url.pathname.slice(1).split('/').map(decodeURIComponent);
    return { url, section, path };
  } catch {
    return undefined;
  }
}
