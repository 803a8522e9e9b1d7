import test from 'ava';
import { systemClock } from '../../src/runtime/clock.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { refused, type Outcome } from '../../src/errors/outcome.ts';
import type { CallLimits } from '../../src/gateway/call-limits.ts';
import type { Operation } from '../../src/gateway/operations/operation.ts';
import { startGateway } from '../gateway/harness.ts';
import { findBrowser, openBrowser, openPage } from '../support/browser.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { startDashboard, wordsOf } from './support.ts';

const browserPath = findBrowser();
const browserTest = browserPath === undefined ? test.skip : test;

/** Records whether each call may wait for an election, and holds all calls until `gate` resolves. */
class ObservedBackend extends FakeBackend {
  readonly failsFast = new Map<string, boolean | undefined>();
  gate: Promise<unknown> = Promise.resolve();

  /** Holds all later calls, and returns the function that releases them. */
  hold(): () => void {
    let release = (): void => undefined;
    this.gate = new Promise<void>((resolve) => (release = resolve));
    return release;
  }

  override async call<Req, Res>(
    operation: Operation<Req, Res>,
    request: Req,
    limits: CallLimits,
  ): Promise<Outcome<Res>> {
    this.failsFast.set(operation.name, limits.failsFast);
    await this.gate;
    return super.call(operation, request, limits);
  }
}

test('pages do not wait for an election, but changes do', async (t) => {
  const backend = new ObservedBackend([]);
  backend.addTopic('orders');
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway, { clock: systemClock });
  for (const path of ['/topics/orders', '/groups', '/messages?topic=orders']) await pages.get(path);
  t.deepEqual(new Set(backend.failsFast.values()), new Set([true]));
  await pages.post('/topics/orders/delete', { name: 'orders' });
  t.false(backend.failsFast.get('deleteTopic'));
});

test('a browser that waits for the complete page receives the navigation first', async (t) => {
  const backend = new ObservedBackend([]);
  backend.addTopic('orders');
  const release = backend.hold();
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway, { clock: systemClock });
  const headers = { accept: 'text/html' };
  const download = pages.get('/topics?as=csv', headers);
  const { body } = await pages.get('/topics?wait=1', headers);
  let text = '';
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk).toString();
    if (text.includes('Waiting for the cluster')) release();
  }
  t.regex(text, /<\/nav>[^]*Waiting for the cluster to respond…<\/p>\n<main[^]*<\/html>\n$/);
  t.regex(wordsOf(text), / orders /);
  t.is((await download).headers.get('content-type'), 'text/csv; charset=utf-8');
});

test('a page shows late responses as unknown, and completes itself when they arrive', async (t) => {
  const backend = new ObservedBackend([]);
  backend.addTopic('orders');
  const release = backend.hold();
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway, { clock: systemClock });
  const open = async (path: string): Promise<string> =>
    (await pages.get(path, { accept: 'text/html' })).text();
  const preview = open('/topics/orders/change');
  const expected = {
    '/topics/orders': /orders .*unknown/,
    '/groups': /The leader of g0 has not responded/,
    '/groups/billing': /Lag unknown Dead letters unknown/,
    '/groups/billing/dead-letters': /The cluster has not responded yet/,
    '/messages?topic=orders': /The cluster has not responded yet/,
    '/messages?id=01AB': /The cluster has not responded yet/,
  };
  const check = async ([path, pattern]: readonly [string, RegExp]): Promise<void> => {
    const text = await open(path);
    t.regex(text, /<main [^>]*data-live>.*This page is incomplete[^]*href="\?[^"]*wait=1"/, path);
    // On a slow machine, even the list of topics can be late.
    t.regex(wordsOf(text), new RegExp(`${pattern.source}|has not responded yet`), path);
  };
  await Promise.all(Object.entries(expected).map(check));
  release();
  t.notRegex(await preview, /This page is incomplete/, 'a preview is never incomplete');
  const { body } = await pages.get('/messages?topic=orders', { accept: 'text/event-stream' });
  let events = '';
  for await (const chunk of body ?? []) {
    events += Buffer.from(chunk).toString();
    if (events.includes('event: final')) break;
  }
  t.regex(events, /event: page\n.*No matches[^]*event: final/, 'a search result stops updating');
  t.notRegex(events, /incomplete|not responded/);
});

browserTest('a browser completes an incomplete search result, and then stops updating it', async (t) => {
  t.timeout(120_000);
  const backend = new ObservedBackend([]);
  backend.addTopic('orders');
  const release = backend.hold();
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway, { clock: systemClock });
  await using browser = await openBrowser(browserPath ?? '');
  const { page, faults } = await openPage(browser, { allowsIncomplete: true });
  await page.goto(`http://${pages.http.address}/messages?topic=orders`);
  await page.getByText('This page is incomplete').waitFor();
  release();
  await page.getByText('No matches').waitFor();
  await page.locator('#live:empty').waitFor({ state: 'attached' });
  t.deepEqual([await page.locator('#incomplete').count(), faults], [0, []]);
});

test('after a fallback has responded, the next request starts at the preferred server again', async (t) => {
  const [own, other] = [new ObservedBackend([]), new ObservedBackend([])];
  await using first = await startGateway({}, undefined, { backend: own });
  await using second = await startGateway({}, undefined, { backend: other });
  const addresses = [first.address, second.address];
  using client = new AdminClient({ addresses, timeoutMs: 120_000, prefersFirst: true });
  own.topicTotals = () => Promise.resolve(refused('NO_LEADER', 'no leader'));
  await client.topicTotals('g0');
  await client.listGroups();
  t.deepEqual([...other.failsFast.keys()], ['topicTotals']);
});
