/*
 * Follows the links of the dashboard of a cluster in trouble, and checks one page of each kind. To review the pages, set
 * FLOTILLA_TEST_SCREENSHOTS to a folder, in which the test then saves a picture of each page and variant.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import test from 'ava';
import { connectAsync } from 'mqtt';
import type { Page } from 'playwright-core';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { findBrowser, openBrowser, openPage } from '../support/browser.ts';
import { within } from '../support/wait.ts';

const browserPath = findBrowser();
const browserTest = browserPath === undefined ? test.skip : test;
const without = browserPath === undefined ? ' (skipped: no chromium in PATH; set CHROMIUM)' : '';
const screenshots = process.env['FLOTILLA_TEST_SCREENSHOTS'];
const axeSource = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
/** Ends the live updates of a page after the first one, because rendering and applying the others would slow down axe-core. */
const firstUpdateOnly = `window.EventSource = class extends EventSource {
  constructor(url) {
    super(url);
    for (const type of ['page', 'same']) this.addEventListener(type, () => this.close());
  }
}`;

/** The part of axe-core's result that the test reads. The package's own types need the DOM library. */
interface AxeResults {
  readonly violations: readonly { readonly id: string; readonly nodes: readonly { html: string }[] }[];
}

/** Pages that only a form or a typo leads to. */
const unlinked = [
  '/topics?create=refunds',
  '/topics/orders/change?maxSendRate=100',
  '/topics/odrers',
  '/groups/billing/reset?topic=orders&to=earliest',
];
const variants = [
  { name: 'light', colorScheme: 'light', width: 1280, rules: {} },
  // The dark theme changes only colors, so the other rules would repeat the previous check.
  {
    name: 'dark',
    colorScheme: 'dark',
    width: 1280,
    rules: { runOnly: ['color-contrast', 'link-in-text-block'] },
  },
  { name: 'phone', colorScheme: 'light', width: 390, rules: {} },
] as const;

/** Leaves a backlog, dead letters and a delayed message. */
async function causeTrouble(flotilla: Flotilla): Promise<void> {
  await flotilla.admin.createTopic({ name: 'orders', queues: 2 });
  await flotilla.admin.createTopic({ name: 'reminders', type: 'DELAY', queues: 1 });
  await flotilla.admin.updateGroup({ name: 'billing', maxAttempts: 1 });
  await flotilla.admin.resetGroup({ group: 'billing', topic: 'orders', to: 'earliest' });
  const order = (id: number): Promise<unknown> =>
    flotilla.send(
      'orders',
      JSON.stringify({ id, customer: 'Zoë <b>', lines: [{ sku: 'A-17', cents: 1999 }] }),
      {
        keys: [`order-${id}`],
        tag: 'paid',
      },
    );
  for (const id of [1, 2, 3]) await order(id);
  const consumer = flotilla.consumer('orders', { group: 'billing' });
  const running = consumer.run(() => {
    throw new Error('connect ECONNREFUSED payments.internal:8443');
  });
  const hasDeadLetters = async (): Promise<boolean> =>
    (await flotilla.admin.deadLetters('billing')).reduce((sum, { left }) => sum + left, 0) === 3;
  await within(30_000, hasDeadLetters, 'three dead letters');
  await consumer.close();
  await running;
  for (const id of [4, 5, 6]) await order(id);
  await flotilla.send('reminders', 'renew the subscription', { delayMs: 3_600_000 });
}

/** Leaves a disconnected MQTT session and a retained message. */
async function leaveSession(address = ''): Promise<void> {
  const clientId = 'thermostat-5f0c9d3e7a1b4c6d8e2f0a9b7c5d3e1f';
  const client = await connectAsync(`mqtt://${address}`, { clientId, clean: false });
  await client.subscribeAsync('site/7/commands/#', { qos: 1 });
  const status = JSON.stringify({ online: true, celsius: 21.5 });
  await client.publishAsync(`site/7/${clientId}/status`, status, { qos: 1, retain: true });
  await client.endAsync();
}

/** Identifies the kind of a page. Pages that differ only in a broker's name or in the values of their query are alike. */
function kindOf({ pathname, searchParams }: URL): string {
  const keys = [...searchParams].flatMap(([key, value]) =>
    key === 'sort' ? [] : [key === 'action' ? value : key],
  );
  const parts = [...pathname.replace(/broker-\d/, 'broker').split('/'), ...keys.toSorted()];
  return parts.filter((part) => part !== '').join('-');
}

async function problemsOf(page: Page, kind: string): Promise<readonly string[]> {
  const problems: string[] = [];
  if ((await page.locator('footer code').count()) === 0) problems.push(`${kind}: no equivalent command`);
  await page.evaluate("document.querySelectorAll('details').forEach((details) => (details.open = true))");
  for (const { name, colorScheme, width, rules } of variants) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    // Only the violations are transferred, because the whole result lists every rule and its sample nodes.
    const options = JSON.stringify({ resultTypes: ['violations'], selectors: false, ...rules });
    const { violations } = await page.evaluate<AxeResults>(
      `axe.run(${options}).then(({ violations }) => ({ violations }))`,
    );
    problems.push(...violations.map(({ id, nodes }) => `${kind}, ${name}: ${id} in ${nodes[0]?.html}`));
    if (await page.evaluate<boolean>('document.documentElement.scrollWidth > innerWidth'))
      problems.push(`${kind}, ${name}: wider than the screen`);
    if (screenshots !== undefined)
      await page.screenshot({ path: join(screenshots, `${kind}.${name}.png`), fullPage: true });
  }
  return problems;
}

browserTest(
  `every page passes axe-core in both themes, fits a phone and names a command${without}`,
  async (t) => {
    await using cluster = await startInProcess({ brokers: 3, mqtt: true, segmentBytes: 16 << 20 });
    await using flotilla = await connect({
      addresses: cluster.brokers.map(({ clientAddress }) => clientAddress),
      hooks: { failed: () => undefined },
    });
    await causeTrouble(flotilla);
    await leaveSession(cluster.brokers[0]?.mqttAddress);
    await using browser = await openBrowser(browserPath ?? '');
    const { page, faults } = await openPage(browser);
    await page.addInitScript(axeSource);
    await page.addInitScript(firstUpdateOnly);
    const origin = `http://${cluster.brokers[0]?.adminAddress}`;
    const pages = new Map<string, string>();
    const add = (href: string): void => {
      const url = new URL(href, origin);
      if (!url.searchParams.has('as') && !pages.has(kindOf(url))) pages.set(kindOf(url), url.href);
    };
    for (const path of ['/cluster', '/topics/orders', ...unlinked]) add(path);
    const problems: string[] = [];
    for (const [kind, url] of pages) {
      await page.goto(url);
      for (const href of await page.evaluate<string[]>('[...document.links].map(({ href }) => href)'))
        add(href);
      problems.push(...(await problemsOf(page, kind)));
    }
    t.log([...pages.keys()].join(' '));
    t.true(pages.has('groups-billing-redrive'), 'the links lead to the dead letters');
    t.true(pages.has('mqtt-name') && pages.has('mqtt-retained-name'), 'the links lead to the MQTT pages');
    t.deepEqual([...problems, ...faults], []);
  },
);
