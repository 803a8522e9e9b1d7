import { connect } from 'node:net';
import { once } from 'node:events';
import test from 'ava';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { AdminHttp } from '../../src/metrics/admin-http.ts';
import type { Check, HealthChecks } from '../../src/metrics/health.ts';
import { catalog } from '../../src/metrics/catalog.ts';
import { DurationHistogram } from '../../src/metrics/duration-histogram.ts';
import { Metrics } from '../../src/metrics/metrics.ts';
import { splitAddress } from '../../src/net/address.ts';

function check(name: string, failure: () => string | undefined): Check {
  return { name, failure };
}

const none: HealthChecks = { live: [], ready: [], startup: [] };

async function get(http: AdminHttp, path: string, init?: RequestInit): Promise<[number, string]> {
  const response = await fetch(`http://${http.address}${path}`, init);
  return [response.status, await response.text()];
}

test('each probe responds based on its own checks', async (t) => {
  let leader: string | undefined = 'no leader known';
  const checks: HealthChecks = {
    live: [check('disk', () => undefined)],
    ready: [check('recovered', () => undefined), check('leader', () => leader)],
    startup: [check('recovery', () => '40 % of 12 segments')],
  };
  await using http = await AdminHttp.listen('127.0.0.1:0', { checks, metrics: new Metrics() });
  t.deepEqual(await get(http, '/livez'), [200, 'ok\n']);
  t.deepEqual(await get(http, '/readyz'), [
    503,
    'failed\n[+] recovered ok\n[-] leader failed: no leader known\n',
  ]);
  t.deepEqual(await get(http, '/readyz?verbose'), [
    503,
    '[+] recovered ok\n[-] leader failed: no leader known\n',
  ]);
  t.deepEqual(await get(http, '/startupz?verbose'), [503, '[-] recovery failed: 40 % of 12 segments\n']);
  leader = undefined;
  t.deepEqual(await get(http, '/readyz'), [200, 'ok\n']);
});

test('only the exact path serves the metrics, so that a proxy can withhold them', async (t) => {
  await using http = await AdminHttp.listen('127.0.0.1:0', { checks: none, metrics: new Metrics() });
  for (const path of [
    '/topics/../metrics',
    '/topics/..\\metrics',
    '/topics/%2e%2e/metrics',
    '//topics/metrics',
  ]) {
    const socket = connect(splitAddress(http.address));
    socket.write(`GET ${path} HTTP/1.0\r\n\r\n`);
    t.regex((await socket.toArray()).join(''), /^HTTP\/1.1 404/, path);
  }
});

test('JSON names each check with its reason', async (t) => {
  const checks = { ...none, ready: [check('leader', () => 'none'), check('log', () => undefined)] };
  await using http = await AdminHttp.listen('127.0.0.1:0', { checks, metrics: new Metrics() });
  const [status, body] = await get(http, '/readyz?format=json');
  t.is(status, 503);
  t.deepEqual(JSON.parse(body), {
    ok: false,
    checks: [
      { name: 'leader', ok: false, reason: 'none' },
      { name: 'log', ok: true },
    ],
  });
});

test('a check that throws fails with its message and hides no other check', async (t) => {
  const broken = check('broken', () => {
    throw new Error('cannot look');
  });
  const checks = { ...none, ready: [broken, check('log', () => undefined)] };
  await using http = await AdminHttp.listen('127.0.0.1:0', { checks, metrics: new Metrics() });
  t.deepEqual(await get(http, '/readyz?verbose'), [503, '[-] broken failed: cannot look\n[+] log ok\n']);
});

test('metrics use the Prometheus text format', async (t) => {
  const metrics = new Metrics();
  const times = new DurationHistogram();
  times.add(7000);
  let prepared = 0;
  metrics.beforeScrape(async () => {
    prepared = await Promise.resolve(5);
  });
  metrics.observe('flotilla_topics', () => prepared);
  metrics.observe('flotilla_send_duration_seconds', () => [[{ result: 'done' }, times]]);
  metrics.observe('flotilla_raft_peer_lag_entries', () => [
    [{ peer: 'broker-1' }, 3],
    [{ peer: 'a"b\\c\n' }, 0],
  ]);
  await using http = await AdminHttp.listen('127.0.0.1:0', { checks: none, metrics });
  const response = await fetch(`http://${http.address}/metrics`);
  t.is(response.headers.get('content-type'), 'text/plain; version=0.0.4; charset=utf-8');
  const lines = (await response.text()).split('\n');
  t.deepEqual(
    lines.filter((line) => !/_bucket\{.*} 0$|^# HELP/.test(line)),
    [
      '# TYPE flotilla_topics gauge',
      'flotilla_topics 5',
      '# TYPE flotilla_send_duration_seconds histogram',
      'flotilla_send_duration_seconds_bucket{result="done",le="10"} 1',
      'flotilla_send_duration_seconds_bucket{result="done",le="+Inf"} 1',
      'flotilla_send_duration_seconds_sum{result="done"} 7',
      'flotilla_send_duration_seconds_count{result="done"} 1',
      '# TYPE flotilla_raft_peer_lag_entries gauge',
      'flotilla_raft_peer_lag_entries{peer="broker-1"} 3',
      'flotilla_raft_peer_lag_entries{peer="a\\"b\\\\c\\n"} 0',
      '',
    ],
  );
  t.is(lines[0], `# HELP flotilla_topics ${catalog.flotilla_topics.help}`);
  t.throws(() => metrics.observe('flotilla_topics', () => 0), { message: /two readers/ });
});

test('other methods, paths and broken targets are refused', async (t) => {
  await using http = await AdminHttp.listen('127.0.0.1:0', { checks: none, metrics: new Metrics() });
  t.is((await get(http, '/livez', { method: 'POST', body: 'x' }))[0], 405);
  t.is((await get(http, '/livez', { method: 'HEAD' }))[1], '');
  t.is((await get(http, '/'))[0], 404);
  const socket = connect(splitAddress(http.address));
  socket.end('GET //[ HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n');
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  await once(socket, 'close');
  t.regex(Buffer.concat(chunks).toString(), /^HTTP\/1\.1 400/);
  t.deepEqual(await get(http, '/livez'), [200, 'ok\n']);
});

test('a port in use is named in the error, and closing frees it', async (t) => {
  const first = await AdminHttp.listen('127.0.0.1:0', { checks: none, metrics: new Metrics() });
  const { address } = first;
  const error = await t.throwsAsync(AdminHttp.listen(address, { checks: none, metrics: new Metrics() }), {
    instanceOf: FlotillaError,
  });
  t.is(error.code, 'PORT_IN_USE');
  t.true(error.message.includes(address));
  await first.close();
  await using second = await AdminHttp.listen(address, { checks: none, metrics: new Metrics() });
  t.is(second.address, address);
});
