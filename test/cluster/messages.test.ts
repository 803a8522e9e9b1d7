import { once } from 'node:events';
import test from 'ava';
import { connect, type FindMessages, type Flotilla } from '../../src/client/index.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla as cli, startFlotilla } from '../cli/flotilla.ts';
import { wordsOf } from '../dashboard/support.ts';
import { findBrowser, openBrowser, openPage } from '../support/browser.ts';
import { startInProcess } from '../support/in-process-cluster.ts';

const browserPath = findBrowser();
const browserTest = browserPath === undefined ? test.serial.skip : test.serial;
const total = 1200;
const opened = new ResourceStack();
let cluster: LocalCluster;
let flotilla: Flotilla;
let origin: string;
let env: Record<string, string>;

test.before(async () => {
  cluster = opened.use(
    await startInProcess({ brokers: 1, groups: 2, processes: ['broker-1'], segmentBytes: 2 ** 20 }),
  );
  await cluster.groupsMet();
  flotilla = opened.use(await connect({ addresses: cluster.namesrvAddresses }));
  origin = `http://${cluster.brokers[0]?.adminAddress}`;
  env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
  for (const name of ['orders', 'live', 'later'])
    await flotilla.admin.createTopic({ name, type: 'MIXED', brokerGroups: 'all' });
  // The messages fill several segments.
  for (let from = 0; from < total; from += 40)
    await Promise.all(
      Array.from({ length: 40 }, (_, at) => from + at).map((n) =>
        flotilla.send('orders', JSON.stringify({ n, note: 'x'.repeat(3000) }), {
          keys: [`k${n % 3}`],
          properties: { n: String(n) },
        }),
      ),
    );
});
test.after.always(() => opened[Symbol.asyncDispose]());

async function allPages(search: Omit<FindMessages, 'topic'>) {
  const pages = [await flotilla.admin.messages({ topic: 'orders', ...search })];
  for (let after = pages[0]?.next; after !== undefined; after = pages.at(-1)?.next)
    pages.push(await flotilla.admin.messages({ topic: 'orders', ...search, after }));
  return pages.flatMap(({ messages }) => messages);
}

async function read(path: string): Promise<string> {
  return wordsOf(await (await fetch(`${origin}${path}`)).text());
}

async function post(form: Record<string, string>): Promise<string> {
  const body = new URLSearchParams({ topic: 'live', ...form });
  return wordsOf(
    await (await fetch(`${origin}/messages/send`, { method: 'POST', body, headers: { origin } })).text(),
  );
}

test.serial('newest-first pages merge the broker groups by store time', async (t) => {
  for (const [key, expected] of [
    [undefined, total],
    ['k1', total / 3],
  ] as const) {
    const messages = await allPages({ order: 'newest', key, max: 130 });
    const times = messages.map(({ storedAt }) => storedAt.getTime());
    t.deepEqual([messages.length, new Set(messages.map(({ id }) => id)).size], [expected, expected]);
    t.deepEqual(
      times,
      times.toSorted((a, b) => b - a),
    );
    t.is(new Set(messages.map(({ brokerGroup }) => brokerGroup)).size, 2);
  }
});

test.serial(
  'the SDK, the CLI and the dashboard filter by SQL and by text, also in compressed bodies',
  async (t) => {
    await flotilla.send('orders', `card declined ${'x'.repeat(500)}`, { compress: true });
    t.is((await allPages({ text: 'declined' })).length, 1);
    t.like(await allPages({ sql: 'n < 100', text: '"n":7,' }), { length: 1, 0: { properties: { n: '7' } } });
    const run = await cli(
      ['message', 'search', 'orders', '--newest', '--sql', 'n = 5 OR n = 900', '--text', 'note'],
      env,
    );
    t.regex(run.stdout, /"n":900,[^]*"n":5,/);
    t.regex(run.stderr, /scanned [\d,]+ messages/);
    t.regex(await read('/messages?topic=orders&text=declined'), /1 match\. Scanned [^]* card declined x/);
    t.regex(await read('/messages?topic=orders&sql=n+%3E'), /invalid SQL filter: .* at character 4/);
  },
);

test.serial('pending delayed messages are listed in delivery order, without recalled ones', async (t) => {
  const atMs = Date.now() + 3_600_000;
  const send = (minutes: number) =>
    flotilla.send('later', `in-${minutes}`, { deliverAt: new Date(atMs + minutes * 60_000) });
  await flotilla.recall(await send(0));
  const minutes = Array.from({ length: 40 }, (_, at) => 5 - (at % 5));
  for (const each of minutes) await send(each);
  const pages = [await flotilla.admin.delayedMessages({ topic: 'later', max: 3 })];
  for (let after = pages[0]?.next; after !== undefined; after = pages.at(-1)?.next)
    pages.push(await flotilla.admin.delayedMessages({ topic: 'later', max: 3, after }));
  const messages = pages.flatMap((page) => page.messages);
  t.deepEqual(
    messages.map(({ deliverAt }) => deliverAt?.getTime()),
    minutes.toSorted((a, b) => a - b).map((each) => atMs + each * 60_000),
  );
  t.deepEqual([pages[0]?.total, new Set(messages.map(({ id }) => id)).size], [40, 40]);
  const run = await cli(['message', 'delayed', 'later', '-n', '1'], env);
  t.regex(run.stdout, /in-1\n$/);
  t.regex(run.stderr, /40 pending in "later"[^]*--after /);
  t.regex(await read('/messages/delayed?topic=later'), /40 pending messages[^]*in-1[^]*in-5/);
  await t.throwsAsync(flotilla.admin.delayedMessages({ topic: 'later', after: 'x' }), {
    code: 'INVALID_ARGUMENT',
  });
});

test.serial('the send form stores one message if it is posted twice, and keeps bad input', async (t) => {
  const form = { id: 'form-1', body: 'a\r\nb', keys: 'x y', tag: 'test', properties: 'p=1=2\r\nq=' };
  t.regex(await post(form), /Sent Message form-1 is stored in queue/);
  t.regex(await post(form), /Nothing new was stored/);
  const { messages } = await flotilla.admin.messages({ topic: 'live' });
  t.like(messages, {
    length: 1,
    0: { body: Buffer.from('a\nb'), keys: ['x', 'y'], tag: 'test', properties: { p: '1=2', q: '' } },
  });
  t.regex(await post({ body: 'keep me', delay: 'soon' }), /not sent\. Delay &quot;soon&quot;[^]*keep me/);
  t.regex(await post({ body: 'b', properties: 'p' }), /not sent\. Property &quot;p&quot;/);
  t.regex(await read('/messages/send?topic=live&copy=form-1'), /Body a b [^]*p=1=2/);
});

test.serial('`message tail` prints the last messages and then each new match once', async (t) => {
  await flotilla.send('live', 'tail-old');
  const child = startFlotilla(['message', 'tail', 'live', '--text', 'tail-'], env);
  t.teardown(() => child.kill());
  let text = '';
  const printed = async (pattern: RegExp): Promise<void> => {
    while (!pattern.test(text)) await once(child.stdout, 'data');
  };
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  await printed(/tail-old/);
  for (const body of ['tail-1', 'tail-2']) {
    await flotilla.send('live', 'other');
    await flotilla.send('live', body);
    await printed(new RegExp(body));
  }
  t.deepEqual(text.match(/\S+$/gm), ['tail-old', 'tail-1', 'tail-2']);
});

browserTest('the live tail shows new messages until it is paused', async (t) => {
  const browser = await openBrowser(browserPath ?? '');
  t.teardown(() => browser.close());
  const { page, faults } = await openPage(browser);
  const shown = (text: string): Promise<void> => page.locator('summary', { hasText: text }).waitFor();
  await page.goto(`${origin}/topics/live`);
  await page.getByRole('link', { name: 'Live tail' }).click();
  await page.getByText('Live', { exact: true }).waitFor();
  await flotilla.send('live', '{"first":"<b>"}');
  await shown('first');
  await page.locator('summary', { hasText: 'first' }).press('Enter');
  await page.getByText('Paused', { exact: true }).waitFor();
  t.is(await page.locator('details[open] pre').textContent(), '{\n  "first": "<b>"\n}');
  await flotilla.send('live', 'second');
  // A second page proves that a refresh has happened since the send.
  const { page: other } = await openPage(browser);
  await other.goto(page.url());
  await flotilla.send('live', 'third');
  await other.locator('summary', { hasText: 'third' }).waitFor();
  t.is(await page.locator('summary', { hasText: 'second' }).count(), 0);
  await page.getByRole('button', { name: 'Resume' }).click();
  await shown('second');
  t.is(await page.locator('summary', { hasText: 'first' }).count(), 1);
  t.deepEqual(faults, []);
});

test.serial('a broker group that is down is named, and the other messages are still listed', async (t) => {
  await cluster.kill(cluster.brokers[1]?.name ?? '');
  t.regex(await read('/messages?topic=orders'), /The leader of g1 has not responded[^]*\d+ matches/);
  t.regex(await read('/messages/delayed?topic=later'), /The leader of g1 has not responded[^]*≥ \d+ pending/);
});
