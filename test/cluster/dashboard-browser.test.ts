import test from 'ava';
import { done } from '../../src/errors/outcome.ts';
import type { ClusterView } from '../../src/model/cluster.ts';
import { placed, spread } from '../../src/model/placement.ts';
import { startDashboard } from '../dashboard/support.ts';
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
