import { serveDashboard } from '../../src/dashboard/serve.ts';
import { passwordCredentials, type Authenticator } from '../../src/gateway/access/authenticator.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { AdminHttp } from '../../src/metrics/admin-http.ts';
import { Metrics } from '../../src/metrics/metrics.ts';
import { plainDialer } from '../../src/net/dialer.ts';
import type { ClusterView } from '../../src/model/cluster.ts';
import { pageWaitMs } from '../../src/dashboard/http/incomplete-page.ts';
import { systemClock, type Clock } from '../../src/runtime/clock.ts';
import type { TestGateway } from '../gateway/harness.ts';

interface TestDashboard extends AsyncDisposable {
  readonly http: AdminHttp;
  /** Notifies the pages that the cluster view has changed. */
  changed(): void;
  /** Fetches a page without following redirects. */
  get(path: string, headers?: Record<string, string>): Promise<Response>;
  /** Posts as a page's form does. */
  post(path: string, form: Record<string, string>, headers?: Record<string, string>): Promise<Response>;
}

interface Options {
  readonly gate?: Authenticator;
  readonly access?: 'read' | 'change';
  readonly clock?: Clock;
}

/** With this clock, pages wait for the cluster, so a slow machine cannot make them incomplete. */
const withLongPageWait: Clock = {
  ...systemClock,
  after: (ms, run) => systemClock.after(ms === pageWaitMs ? 60_000 : ms, run),
};

/** Starts a gateway's dashboard. @param gate authenticates logins; if undefined, no login is required */
export async function startDashboard(
  gateway: TestGateway,
  { gate, access = 'change', clock = withLongPageWait }: Options = {},
): Promise<TestDashboard> {
  const stack = new ResourceStack();
  const checks = { live: [], ready: [], startup: [] };
  let syncs = 0;
  const http = stack.use(await AdminHttp.listen('127.0.0.1:0', { checks, metrics: new Metrics() }));
  const listeners = new Set<(view: ClusterView) => void>();
  serveDashboard(http, stack, {
    access,
    process: {
      name: 'broker-0',
      checks: { ...checks, ready: [{ name: 'replica', failure: () => 'no leader is known' }] },
      settings: () => [{ key: 'listen', value: '127.0.0.1:1', origin: 'flag', scope: 'broker' }],
      metrics: () => {
        syncs += 2;
        const syncTime = 'flotilla_log_fsync_duration_seconds';
        return `# HELP a_total It counts.\n# TYPE a_total counter\na_total{topic="x{}\\"y"} 5\n${syncTime}_sum ${syncs * 0.004}\n${syncTime}_count ${syncs}\n`;
      },
      logLines: () => [
        '{"level":30,"time":1000,"broker":"broker-0","msg":"first"}',
        '{"level":40,"time":2000,"broker":"broker-0","topic":"<b>","msg":"second <i>"}',
      ],
    },
    clock,
    view: () => gateway.backend.view,
    onViewChange(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    addresses: () => [gateway.address],
    dialer: plainDialer,
    identify: gate && ((keys) => gate.authenticate(passwordCredentials(keys))),
    onFailedLogin: (...login) => gateway.core.refuseLogin(...login),
    hosts: ['flotilla.test:9876'],
  });
  const origin = `http://${http.address}`;
  return {
    http,
    changed: () => listeners.forEach((listener) => listener(gateway.backend.view)),
    get: (path, headers = {}) => fetch(`${origin}${path}`, { headers, redirect: 'manual' }),
    post: (path, form, headers = {}) =>
      fetch(`${origin}${path}`, {
        method: 'POST',
        body: new URLSearchParams(form),
        headers: { origin, ...headers },
        redirect: 'manual',
      }),
    [Symbol.asyncDispose]: () => stack[Symbol.asyncDispose](),
  };
}

/** What a reader sees of a page, without its menu and footer. */
export function wordsOf(text: string): string {
  const [, main = ''] = /<main[^>]*>([^]*)<\/main>/.exec(text) ?? [];
  return main
    .replaceAll(/<[^>]*>|\s+/g, ' ')
    .replaceAll(/ +/g, ' ')
    .trim();
}
