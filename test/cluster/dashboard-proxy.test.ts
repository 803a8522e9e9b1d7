/** The dashboard behind nginx with no directive but `proxy_pass`. Skipped without nginx or Chromium, except for the test of the headers. */
import { spawn, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { probe } from '../../src/net/probe.ts';
import { findBrowser, openBrowser } from '../support/browser.ts';
import { freePort } from '../support/free-port.ts';
import { within } from '../support/wait.ts';
import { startTlsCluster, type TlsCluster } from './tls-cluster.ts';

const browserPath = findBrowser();
const canProxy = browserPath !== undefined && spawnSync('nginx', ['-v']).status === 0;

async function start(
  t: ExecutionContext,
  sets: readonly string[],
): Promise<TlsCluster & { admin: string; secretKey: string }> {
  t.timeout(200_000);
  const world = await startTlsCluster(t, { brokers: 1, sets, processes: [] });
  const [, secretKey = ''] = readFileSync(world.adminFile, 'utf8').split(':');
  return { ...world, admin: world.cluster.brokers[0]?.adminAddress ?? '', secretKey };
}

async function startNginx(t: ExecutionContext, dir: string, port: number, location: string): Promise<void> {
  const temp = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${dir}/${kind};`,
  );
  writeFileSync(
    join(dir, 'nginx.conf'),
    `daemon off; master_process off; pid ${dir}/nginx.pid; events {}
    http { access_log off; ${temp.join(' ')} server {
      listen 127.0.0.1:${port} ssl; ssl_certificate ${dir}/server.crt; ssl_certificate_key ${dir}/server.key; ${location} } }`,
  );
  const nginx = spawn('nginx', ['-e', join(dir, 'nginx.log'), '-c', join(dir, 'nginx.conf')], {
    stdio: 'inherit',
  });
  t.teardown(() => nginx.kill('SIGKILL'));
  await within(30_000, async () => (await probe(`127.0.0.1:${port}`)).state === 'open', 'nginx listens');
}

for (const [base, upstreamPath] of [
  ['', ''],
  ['/ops/flotilla', '/'],
  ['/ops/flotilla', ''],
] as const)
  (canProxy ? test.serial : test.serial.skip)(
    `nginx at "${base}/" with proxy_pass to "${upstreamPath}": login, live updates and forms work`,
    async (t) => {
      const port = await freePort();
      const url = `https://127.0.0.1:${port}${base}`;
      const { dir, admin, secretKey, run } = await start(t, base === '' ? [] : [`dashboardUrl=${url}`]);
      await startNginx(t, dir, port, `location ${base}/ { proxy_pass http://${admin}${upstreamPath}; }`);
      const browser = await openBrowser(browserPath ?? '');
      t.teardown(() => browser.close());
      const page = await browser.newPage({ ignoreHTTPSErrors: true });
      const failed: string[] = [];
      page.on('response', (response) => response.status() >= 400 && failed.push(response.url()));
      await page.goto(`${url}/topics`);
      await page.fill('[name=accessKey]', 'root');
      await page.fill('[name=secretKey]', secretKey);
      await page.press('[name=secretKey]', 'Enter');
      await page.waitForURL(`${url}/topics`);
      t.like(await page.context().cookies(), [{ secure: true, path: base || '/' }]);
      await page.getByText('Live', { exact: true }).waitFor();
      await run('topic', 'create', 'orders');
      await page.getByRole('link', { name: 'orders' }).click();
      await page.waitForURL(`${url}/topics/orders`);
      await page.getByRole('button', { name: 'Log out' }).click();
      await page.waitForURL(`${url}/login`);
      t.deepEqual(failed, []);
    },
  );

test.serial(
  'behind a proxy, the origin is checked, streams are unbuffered, and failed logins lock out one user at one address',
  async (t) => {
    const origin = 'https://ops.example.com';
    const { admin, secretKey } = await start(t, [`dashboardUrl=${origin}/flotilla`]);
    const logIn = (accessKey: string, secret: string, headers = {}): Promise<Response> =>
      fetch(`http://${admin}/login`, {
        method: 'POST',
        redirect: 'manual',
        headers: { origin, ...headers },
        body: new URLSearchParams({ accessKey, secretKey: secret }),
      });
    t.is((await logIn('root', secretKey, { origin: 'https://other.example.com' })).status, 403);
    const guesser = { 'x-forwarded-for': '203.0.113.9' };
    for (let attempt = 0; attempt < 10; attempt += 1) {
      await logIn('alice', 'wrong-secret-of-16');
      await logIn('root', 'wrong-secret-of-16', guesser);
    }
    t.regex(await (await logIn('root', secretKey, guesser)).text(), /too many failed logins/);
    const { status, headers } = await logIn('root', secretKey);
    t.deepEqual([status, headers.get('location')], [303, '/flotilla/cluster']);
    const cookie = headers.get('set-cookie') ?? '';
    t.regex(cookie, /Path=\/flotilla;.*; Secure$/);
    const stream = await fetch(`http://${admin}/flotilla/cluster`, {
      headers: { cookie, accept: 'text/event-stream' },
    });
    t.is(stream.headers.get('x-accel-buffering'), 'no');
    await stream.body?.cancel();
  },
);
