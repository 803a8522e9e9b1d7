import { writeFileSync } from 'node:fs';
import { request as plainRequest, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { request as tlsRequest, type RequestOptions } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import test, { type ExecutionContext } from 'ava';
import { pino } from 'pino';
import { freePort } from '../support/free-port.ts';
import { confidentialClient, TestProvider, type ProviderOptions } from '../support/provider.ts';
import { tempDir } from '../support/temp-dir.ts';
import { startBroker, type TestBroker } from '../fronts/broker.ts';
import { wordsOf } from './support.ts';

interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly html: string;
  readonly words: string;
  /** Where the response sends the browser, or ''. */
  readonly next: string;
}

/** An HTTP client of the dashboard that keeps its cookies, and follows no redirects. */
export class Visitor {
  readonly cookies = new Map<string, string>();
  /** The headers and bodies of all responses. */
  readonly received: string[] = [];
  readonly #origin: string;
  readonly #options: RequestOptions;

  constructor(origin: string, options: RequestOptions = {}) {
    this.#origin = origin;
    this.#options = options;
  }

  /** @param target a path, or a URL whose origin is ignored */
  async get(target: string, headers: Record<string, string> = {}): Promise<Reply> {
    return this.#read(await this.open(target, headers));
  }

  async post(
    path: string,
    form: Record<string, string>,
    headers: Record<string, string> = {},
  ): Promise<Reply> {
    return this.#read(await this.open(path, { origin: this.#origin, ...headers }, new URLSearchParams(form)));
  }

  open(target: string, headers: Record<string, string>, form?: URLSearchParams): Promise<IncomingMessage> {
    const { pathname, search } = new URL(target, this.#origin);
    const cookie = [...this.cookies.values()].join('; ');
    const options = { ...this.#options, method: form ? 'POST' : 'GET', headers: { cookie, ...headers } };
    const request = this.#origin.startsWith('https:') ? tlsRequest : plainRequest;
    return new Promise((resolve, reject) => {
      request(this.#origin + pathname + search, options, resolve)
        .on('error', reject)
        .end(form?.toString());
    });
  }

  /** Returns the name in the header of a page, or '' if the visitor is sent to the login page. */
  async name(): Promise<string> {
    return (
      /<span class="user"[^>]*>(.*?)<\/span>/
        .exec((await this.get('/topics')).html)?.[1]
        ?.replaceAll(/<\/?small>/g, '') ?? ''
    );
  }

  async #read(response: IncomingMessage): Promise<Reply> {
    const { statusCode: status = 0, headers } = response;
    for (const [pair = ''] of (headers['set-cookie'] ?? []).map((cookie) => cookie.split(';')))
      this.cookies.set(pair.slice(0, pair.indexOf('=')), pair);
    const html = await text(response);
    this.received.push(JSON.stringify(headers), html);
    const next = headers.location ?? String(headers['refresh'] ?? '').replace('0; url=', '');
    return {
      status,
      headers,
      html,
      next,
      words: wordsOf(html).replaceAll('&#39;', "'").replaceAll('&quot;', '"'),
    };
  }
}

export type Scope = Pick<ExecutionContext, 'teardown'>;

/** Returns a function that starts servers for all tests of a file on its first call. They stop after the last test. */
export function shared<T>(start: (scope: Scope) => Promise<T>): () => Promise<T> {
  const teardowns: (() => unknown)[] = [];
  let started: Promise<T> | undefined;
  test.after.always(async () => {
    for (const teardown of teardowns.reverse()) await teardown();
  });
  return () => (started ??= start({ teardown: (teardown) => void teardowns.push(teardown) }));
}

interface DashboardBroker extends TestBroker {
  readonly adminAddress: string;
  readonly log: readonly string[];
  /** Returns the audit records of the dashboard's failed logins, as the process log has them. */
  failedLogins(): string;
}

/** Starts a broker with a dashboard, the administrator `operators`, and the user `readers` without any rights. */
export async function startDashboardBroker(t: Scope, sets: readonly string[]): Promise<DashboardBroker> {
  const adminAddress = `127.0.0.1:${await freePort()}`;
  const log: string[] = [];
  const logger = pino({ level: 'debug' }, { write: (line) => void log.push(line) });
  const broker = await startBroker(t, {
    hasUsers: true,
    logger,
    sets: [`adminListen=${adminAddress}`, ...sets],
  });
  const { users } = broker.flotilla.admin;
  await users.set({ name: 'operators', administrator: true, secretKey: 'a-secret-that-nobody-uses' });
  await users.set({ name: 'readers', secretKey: 'a-secret-that-nobody-uses' });
  return {
    ...broker,
    adminAddress,
    log,
    failedLogins: () => log.filter((line) => /"protocol":"dashboard".*"action":"login"/.test(line)).join(''),
  };
}

const groupMappings = [
  { claim: 'groups', value: 'mq-admins', user: 'operators' },
  { claim: 'groups', value: 'developers', user: 'readers' },
];

interface SignOnOptions extends ProviderOptions {
  /** Additional fields of the issuer. */
  readonly fields?: object;
  readonly sets?: readonly string[];
}

export interface SignOn {
  readonly provider: TestProvider;
  readonly broker: DashboardBroker;
  readonly origin: string;
  readonly secretFile: string;
  /** The `auth.oidc` setting. */
  readonly setting: string;
}

/** Starts a provider, and a broker whose dashboard is its confidential client. */
export async function startSignOn(
  t: Scope,
  { fields, sets = [], ...options }: SignOnOptions = {},
): Promise<SignOn> {
  const provider = await TestProvider.start(t, options);
  const secretFile = join(tempDir(t), 'client.key');
  writeFileSync(secretFile, `${confidentialClient.secret}\n`);
  const setting = provider.setting(groupMappings, {
    clientId: confidentialClient.id,
    clientSecretFile: secretFile,
    ...fields,
  });
  const broker = await startDashboardBroker(t, [setting, ...sets]);
  const origin = `http://${broker.adminAddress}`;
  provider.redirectUris.add(`${origin}/login/callback`);
  return { provider, broker, origin, secretFile, setting };
}

/** Clicks the provider's button, and logs in there. Returns the URL of the provider's redirect. */
export async function authorize(
  visitor: Visitor,
  provider: TestProvider,
  account: string | undefined,
  next = '/topics',
): Promise<string> {
  return provider.authorize((await visitor.post('/login', { issuer: provider.url, next })).next, account);
}

export async function logIn(
  { provider, origin }: Pick<SignOn, 'provider' | 'origin'>,
  account: string | undefined,
): Promise<{ readonly visitor: Visitor; readonly reply: Reply }> {
  const visitor = new Visitor(origin);
  return { visitor, reply: await visitor.get(await authorize(visitor, provider, account)) };
}
