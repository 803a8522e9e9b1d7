import test from 'ava';
import { done } from '../../src/errors/outcome.ts';
import type { ClusterView } from '../../src/model/cluster.ts';
import { placed, spread } from '../../src/model/placement.ts';
import { startDashboard } from '../dashboard/support.ts';
import { startSignOn } from '../dashboard/visitor.ts';
import { startGateway } from '../gateway/harness.ts';
import { findBrowser, openBrowser, openPage } from '../support/browser.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { PartialBackend } from '../support/partial-backend.ts';

const path = findBrowser() ?? '';
const browserTest = path === '' ? test.serial.skip : test.serial;
const without = path === '' ? ' (skipped: no chromium in PATH; set CHROMIUM)' : '';

for (const [place, field] of [
  ['/topics', 'find'],
  ['/topics', 'create'],
  ['/topics/orders', 'maxSendRate'],
  ['/groups/billing', 'to'],
] as const)
  browserTest(
    `the field "${field}" keeps what was typed when a notice above it closes${without}`,
    async (t) => {
      const backend = new PartialBackend([]);
      backend.addTopic('orders', { placement: placed(['g0', 'g1'], 1) });
      const queues = [{ topic: 'orders', queueId: 0, committedOffset: 0, maxOffset: 0, lag: 0, leased: 0 }];
      backend.describeGroup = (group) =>
        Promise.resolve(done({ group, settings: backend.groups.settings(group), subscriptions: [], queues }));
      await using gateway = await startGateway({}, undefined, { backend });
      await using pages = await startDashboard(gateway);
      await using browser = await openBrowser(path);
      const { page } = await openPage(browser);
      await page.goto(`http://${pages.http.address}${place}`);
      const notice = page.getByText('The leader of g1 has not responded');
      await notice.waitFor();
      for (const summary of await page.locator('summary').all()) await summary.click();
      const input = page.locator(`input[name=${field}]`);
      await input.fill('77');
      backend.missing = [];
      await notice.waitFor({ state: 'detached' });
      t.is(await input.inputValue(), '77');
    },
  );

browserTest(`a phone shows the whole table of a move${without}`, async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders', { placement: spread(placed(['g1'], 1), ['g0'], 2) });
  await using pages = await startDashboard(gateway);
  await using browser = await openBrowser(path);
  const { page } = await openPage(browser, { width: 390 });
  await page.goto(`http://${pages.http.address}/topics/orders`);
  const box = await page.locator('#placement table').boundingBox();
  t.true(box !== null && box.x + box.width <= 390);
});

class LeavingBackend extends FakeBackend {
  override get view(): ClusterView {
    const { clusterName, groups } = super.view;
    return { clusterName, groups: groups.map((group) => ({ ...group, mode: 'leaving' })) };
  }
}

browserTest(`a phone shows the mode of a broker group in one piece${without}`, async (t) => {
  await using gateway = await startGateway({}, undefined, { backend: new LeavingBackend([]) });
  await using pages = await startDashboard(gateway);
  await using browser = await openBrowser(path);
  const { page } = await openPage(browser, { width: 390 });
  await page.goto(`http://${pages.http.address}/cluster`);
  t.is(await page.evaluate("document.querySelector('h2 .badge').getClientRects().length"), 1);
});

browserTest(`a browser logs in through a provider on another site${without}`, async (t) => {
  t.timeout(200_000);
  const { provider, origin } = await startSignOn(t, { host: 'localhost' });
  await using browser = await openBrowser(path);
  const page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  const origins = new Set<string>();
  const violations: string[] = [];
  page.on('request', (request) => origins.add(new URL(request.url()).origin));
  page.on(
    'console',
    (message) => /Content Security Policy/i.test(message.text()) && violations.push(message.text()),
  );
  const click = (name: string): Promise<void> => page.getByRole('button', { name }).click();

  await page.goto(`${origin}/topics?find=rea`);
  await click('Log in with localhost');
  await click('Deny');
  t.regex(await page.getByRole('alert').innerText(), /access was denied at the provider/);

  await click('Log in with localhost');
  await page.getByLabel('Account').fill('alice');
  await click('Allow');
  await page.waitForURL(`${origin}/topics?find=rea`);
  t.is(await page.locator('header .user').textContent(), 'alice@example.com (operators)');
  await page.getByText('Live', { exact: true }).waitFor();
  await page.getByRole('link', { name: 'ready' }).waitFor();

  await click('Log out');
  await page.waitForURL(`${origin}/login`);
  // The provider still knows the browser, and redirects it back without showing a page.
  await click('Log in with localhost');
  await page.waitForURL(`${origin}/cluster`);
  t.deepEqual(violations, []);
  t.deepEqual(origins, new Set([origin, provider.url]));
});
