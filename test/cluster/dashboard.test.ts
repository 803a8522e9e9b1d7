import test, { type ExecutionContext } from 'ava';
import type { Browser } from 'playwright-core';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { findBrowser, openBrowser, openPage } from '../support/browser.ts';

const path = findBrowser();
const browserTest = path === undefined ? test.serial.skip : test.serial;
const without = path === undefined ? ' (skipped: no chromium in PATH; set CHROMIUM)' : '';

const opened = new ResourceStack();
let cluster: LocalCluster;
let browser: Browser;
let flotilla: Flotilla;

test.before(async () => {
  if (path === undefined) return;
  cluster = opened.use(await LocalCluster.start({ brokers: 3, segmentBytes: 16 << 20 }));
  browser = await openBrowser(path);
  opened.defer(() => browser.close());
  flotilla = opened.use(
    await connect({ addresses: cluster.brokers.map(({ clientAddress }) => clientAddress) }),
  );
  await flotilla.admin.createTopic({ name: 'orders', queues: 2 });
  for (let at = 0; at < 20; at++)
    await flotilla.send('orders', `<img src=x onerror=alert(${at})>`, { keys: [`order-${at}`] });
  const consumer = flotilla.consumer('orders', { group: 'billing' });
  let received = 0;
  await consumer.run(() => {
    received += 1;
    if (received === 20) void consumer.close();
  });
});
test.after.always(() => opened[Symbol.asyncDispose]());

function urlOf(name: string, place: string): string {
  const found = [...cluster.brokers, ...cluster.namesrvs].find((one) => one.name === name);
  return `http://${found?.adminAddress}${place}`;
}

browserTest(
  `every page fits on a phone and runs only its own scripts${without}`,
  async (t: ExecutionContext) => {
    const { page, faults } = await openPage(browser, { width: 390 });
    for (const name of ['broker-0', 'namesrv-0'])
      for (const place of [
        '/cluster',
        '/topics',
        '/topics/orders',
        '/groups',
        '/groups/billing',
        '/messages',
        '/node',
      ]) {
        await page.goto(urlOf(name, place));
        if (place !== '/messages') await page.getByText('Live', { exact: true }).waitFor();
        const wide = await page.evaluate('document.documentElement.scrollWidth - innerWidth');
        t.is(wide, 0, `${place} is wider than the screen`);
        const last = await page.getByRole('link', { name: 'This process' }).boundingBox();
        t.true(last !== null && last.x + last.width <= 390, `${place} hides a part of the menu`);
      }
    t.deepEqual(faults, []);
    await page.close();
  },
);

browserTest(`a consumer group is reset after a preview of the effect${without}`, async (t) => {
  const { page, faults } = await openPage(browser);
  await page.goto(urlOf('broker-1', '/groups'));
  await page.getByRole('link', { name: 'billing' }).first().click();
  await page.getByLabel('To', { exact: true }).fill('earliest');
  await page.keyboard.press('Enter');
  await page.getByText('Up to 20 messages will be delivered again.').waitFor();
  const before = await flotilla.admin.group('billing');
  t.is(
    before.queues.reduce((sum, { lag }) => sum + lag, 0),
    0,
    'nothing has changed yet',
  );
  await page.getByRole('button', { name: 'Reset billing' }).click();
  await page.getByText('Lag: 20 messages').waitFor();
  t.deepEqual(faults, []);
  await page.close();
});

browserTest(`a message is found by its key, and its trace is shown${without}`, async (t) => {
  const { page, faults } = await openPage(browser);
  await page.goto(urlOf('broker-2', '/messages'));
  await page.getByLabel('Topic').fill('orders');
  await page.getByLabel('Key').fill('order-7');
  await page.keyboard.press('Enter');
  await page.locator('tbody a').click();
  await page.getByText('<img src=x onerror=alert(7)>').waitFor();
  await page.getByText('acknowledged', { exact: true }).first().waitFor();
  t.deepEqual(faults, [], 'its text stays text');
  await page.close();
});

browserTest(
  `an open page shows without a reload that the leader died, and the new leader${without}`,
  async (t) => {
    const leader = await cluster.leader();
    const other = cluster.brokers.find(({ name }) => name !== leader)?.name ?? '';
    const { page, faults } = await openPage(browser);
    await page.goto(urlOf(other, '/cluster'));
    await page.getByText(`Healthy: all 3 brokers are up, and ${leader} is the leader.`).waitFor();
    await cluster.kill(leader);
    await page.getByText('Available, but needs attention').waitFor();
    await page.locator(`#broker-${leader}`).getByText('not responding').waitFor();
    await page.locator(`#broker-${leader}`).getByText('unknown').first().waitFor();
    const dead = await openPage(browser);
    await dead.page.goto(urlOf('namesrv-0', '/groups'));
    await dead.page.getByRole('link', { name: 'billing' }).first().waitFor();
    t.deepEqual([...faults, ...dead.faults], []);
    cluster.restart(leader);
    await page.getByText('Healthy: all 3 brokers are up').waitFor({ timeout: 60_000 });
  },
);

browserTest(
  `an open page of a consumer group keeps its last figures while a majority is dead, and then resumes${without}`,
  async (t) => {
    const [own, ...others] = cluster.brokers.map(({ name }) => name);
    const { page, faults } = await openPage(browser);
    await page.goto(urlOf(own ?? '', '/groups/billing'));
    await page.getByText('of them in flight').waitFor();
    for (const name of others) await cluster.kill(name);
    await page.getByText('The leader of g0 has not responded').waitFor({ timeout: 60_000 });
    await page.getByText('Last known state,').waitFor();
    await page.getByRole('cell', { name: 'orders' }).first().waitFor();
    for (const name of others) cluster.restart(name);
    await page.getByText('of them in flight').waitFor({ timeout: 60_000 });
    t.is(await page.getByText('Last known state,').count(), 0);
    t.deepEqual(faults, []);
    await page.close();
  },
);
