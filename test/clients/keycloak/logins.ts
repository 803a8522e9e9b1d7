/** The logins of the dashboard and the CLI. The cases submit Keycloak's forms over HTTP, without a browser. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { flotilla, startFlotilla } from '../../cli/flotilla.ts';
import { within } from '../../support/wait.ts';

interface Setting {
  readonly cluster: LocalCluster;
  readonly issuer: string;
  readonly dir: string;
}

interface Page {
  readonly url: string;
  readonly html: string;
}

/** Exceeds the lifetime of the two clients' tokens in realm.json. */
const expiredMs = 31_000;

/** Keeps cookies and follows redirects. Like a browser, it shares cookies between the ports of one host. */
class UserAgent {
  readonly #cookies = new Map<string, string>();

  async open(url: string, form?: Record<string, string>): Promise<Page> {
    const cookie = [...this.#cookies.values()].join('; ');
    const response = await fetch(url, {
      redirect: 'manual',
      headers: { cookie, ...(form && { origin: new URL(url).origin }) },
      ...(form && { method: 'POST', body: new URLSearchParams(form) }),
    });
    for (const [pair = ''] of response.headers.getSetCookie().map((header) => header.split(';')))
      this.#cookies.set(pair.slice(0, pair.indexOf('=')), pair);
    const html = await response.text();
    const next = response.headers.get('location') ?? response.headers.get('refresh')?.replace('0; url=', '');
    return next === undefined ? { url, html } : this.open(new URL(next, url).href);
  }

  /** Submits the first form of a page, with its hidden fields. */
  submit({ url, html }: Page, fields: Record<string, string>): Promise<Page> {
    const [, action] = /<form[^>]* action="([^"]+)"/.exec(html) ?? [];
    assert(action !== undefined, `${new URL(url).pathname} has no form`);
    const hidden = Array.from(
      html.matchAll(/<input type="hidden" name="(\w+)" value="([^"]*)"/g),
      ([, name = '', value = '']) => [name, value] as const,
    );
    return this.open(new URL(action.replaceAll('&amp;', '&'), url).href, {
      ...Object.fromEntries(hidden),
      ...fields,
    });
  }

  async logIn(page: Promise<Page>, username: string): Promise<Page> {
    return this.submit(await page, { username, password: `${username}-password` });
  }
}

async function dashboardLogin({ cluster, issuer }: Setting): Promise<void> {
  const base = `http://${cluster.namesrvs[0]?.adminAddress}`;
  const visit = (agent: UserAgent, name: string): Promise<Page> =>
    agent.logIn(agent.open(`${base}/login`, { issuer, next: '/topics' }), name);
  assert.match((await visit(new UserAgent(), 'bob')).html, /no entry of .* matches the token/);
  const agent = new UserAgent();
  const first = await visit(agent, 'alice');
  await setTimeout(expiredMs);
  for (const { url, html } of [first, await agent.open(`${base}/topics`)]) {
    assert.equal(url, `${base}/topics`);
    assert.match(html, /alice@example\.com/);
    assert.match(html, /sso-token-grpc/);
  }
}

async function cliLogin({ cluster, dir }: Setting): Promise<void> {
  const env = { XDG_CONFIG_HOME: join(dir, 'config'), FLOTILLA_NAMESRV: cluster.namesrvAddresses.join() };
  const timeout = ['--timeout', '1m'];
  const login = startFlotilla(['login', ...timeout], env);
  const closed = once(login, 'close');
  let output = '';
  login.stderr.setEncoding('utf8').on('data', (text: string) => (output += text));
  try {
    await within(
      120_000,
      () => output.includes('the code') || login.exitCode !== null,
      'the command prints a URL',
    );
    const [, url] = /open (\S+)/.exec(output) ?? [];
    assert(url !== undefined, output);
    const agent = new UserAgent();
    await agent.submit(await agent.logIn(agent.open(url), 'alice'), { accept: 'Yes' });
    await closed;
    assert.equal(login.exitCode, 0, output);
  } finally {
    login.kill();
  }
  await setTimeout(expiredMs);
  const { stdout, stderr } = await flotilla(['whoami', ...timeout], env);
  assert(stdout.includes('alice@example.com') && stdout.includes('operators'), stdout + stderr);
  const logout = await flotilla(['logout'], env);
  assert(logout.code === 0 && !logout.stderr.includes('warning'), logout.stderr);
  assert.match((await flotilla(['whoami', ...timeout], env)).stderr, /UNAUTHORIZED/);
}

export const logins: Readonly<Record<string, (setting: Setting) => Promise<void>>> = {
  'dashboard-login': dashboardLogin,
  'cli-login': cliLogin,
};
