import test from 'ava';
import { observePool } from '../../../src/broker/workers/core/pool-health.ts';
import { collectDiscards, reportDiscards } from '../../../src/broker/workers/shared/discards.ts';
import { collectMetrics, reportMetrics, scrapeWaitMs } from '../../../src/broker/workers/shared/metrics.ts';
import { collectNotices, reportNotices } from '../../../src/broker/workers/shared/notices.ts';
import { method } from '../../../src/broker/workers/link/link.ts';
import { Metrics, type Sample } from '../../../src/metrics/metrics.ts';
import { MqttMetrics } from '../../../src/metrics/mqtt.ts';
import { Refusals } from '../../../src/metrics/refusals.ts';
import { RpcTimes } from '../../../src/metrics/rpc-times.ts';
import { SendTimes } from '../../../src/metrics/send-times.ts';
import type { Discard } from '../../../src/model/discards.ts';
import { FilterLoad, type FilterOwner } from '../../../src/model/filter/filter-load.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { fakePool, linkPair, type LinkPair } from './support.ts';

const ping = method<[]>('ping');

/** Resolves when the core has handled everything that the worker has sent. */
function delivered({ core, worker }: LinkPair): Promise<void> {
  worker.link.serve(ping, () => undefined);
  return core.link.call(ping);
}

/** The metrics of a core or a worker. */
function oneProcess() {
  const [metrics, refusals, mqtt] = [new Metrics(), new Refusals(), new MqttMetrics()];
  const [sendTimes, rpcTimes] = [new SendTimes(), new RpcTimes()];
  const oldSecrets: Sample[] = [];
  const values = { openFiles: 0, oldSecrets };
  mqtt.observe(metrics);
  refusals.observe(metrics);
  metrics.observe('flotilla_send_duration_seconds', () => sendTimes.samples());
  metrics.observe('flotilla_rpc_server_duration_seconds', () => rpcTimes.samples());
  metrics.observe('process_open_fds', () => values.openFiles);
  metrics.observe('process_max_fds', () => 1024);
  metrics.observe('nodejs_eventloop_busy_seconds_total', () => 7);
  metrics.observe('flotilla_old_secret_authentications_total', () => values.oldSecrets);
  return { metrics, refusals, mqtt, sendTimes, rpcTimes, values };
}

function broker() {
  const [clock, pool, core] = [new FakeClock(), fakePool(), oneProcess()];
  collectMetrics(pool, { ...core, clock });
  const startWorker = () => {
    const [pair, own] = [linkPair(), oneProcess()];
    const reporter = reportMetrics(pair.core, own.metrics, clock);
    pool.start(pair);
    return { ...own, pair, reporter };
  };
  /** Returns the value of each series. */
  const scrape = async (): Promise<Record<string, number>> => {
    const lines = (await core.metrics.render()).matchAll(/^([^#\s]+) (\S+)$/gm);
    return Object.fromEntries(Array.from(lines, ([, series = '', value]) => [series, Number(value)]));
  };
  return { clock, pool, core, startWorker, scrape };
}

const sent = 'flotilla_mqtt_messages_sent_total{qos="1"}';
const calls = 'flotilla_rpc_server_duration_seconds_count{method="Ack",code="OK"}';

test('a scrape adds up counters, histograms and connections, but not limits', async (t) => {
  const { core, startWorker, scrape } = broker();
  const all = [core, startWorker(), startWorker()];
  for (const [at, { mqtt, values, rpcTimes, refusals, sendTimes }] of all.entries()) {
    mqtt.connections = 10 ** at;
    mqtt.sent[1] = 10 ** at;
    values.openFiles = at === 1 ? 90 : 30;
    if (at > 0) rpcTimes.of('Ack')('OK', 250);
    refusals.count('gateway-late');
    sendTimes.add('done', 1);
  }
  const first = await scrape();
  t.like(first, {
    flotilla_mqtt_connections: 111,
    [sent]: 111,
    [calls]: 2,
    'flotilla_rpc_server_duration_seconds_sum{method="Ack",code="OK"}': 0.5,
    'flotilla_refused_total{reason="gateway-late"}': 3,
    'flotilla_send_duration_seconds_count{result="done"}': 3,
    process_open_fds: 90,
    process_max_fds: 1024,
    nodejs_eventloop_busy_seconds_total: 7,
  });
  t.deepEqual(await scrape(), first);
});

test("a worker's counts outlive it, and its gauges do not", async (t) => {
  const { clock, startWorker, scrape } = broker();
  const [crashing, stopping] = [startWorker(), startWorker()];
  crashing.mqtt.connections = 5;
  t.like(await scrape(), { flotilla_mqtt_connections: 5 });
  crashing.mqtt.sent[1] = 3;
  crashing.rpcTimes.of('Ack')('OK', 1);
  clock.advance(1000);
  stopping.mqtt.sent[1] = 20;
  stopping.reporter[Symbol.dispose]();
  for (const { pair } of [crashing, stopping]) {
    await delivered(pair);
    pair.exit();
  }
  startWorker().mqtt.sent[1] = 100;
  t.like(await scrape(), { flotilla_mqtt_connections: 0, [sent]: 123, [calls]: 1 });
});

test('a worker that does not respond delays a scrape only briefly', async (t) => {
  const { clock, pool, startWorker, scrape } = broker();
  startWorker().mqtt.connections = 5;
  await scrape();
  pool.start(linkPair());
  const scraped = scrape();
  clock.advance(scrapeWaitMs);
  t.like(await scraped, { flotilla_mqtt_connections: 5 });
});

test("the core's send times and refusals include the workers without a scrape", async (t) => {
  const { clock, core, startWorker } = broker();
  const { sendTimes, refusals, pair } = startWorker();
  sendTimes.add('done', 40);
  sendTimes.add('unknown', 1);
  refusals.count('gateway-late', 4);
  clock.advance(3000);
  await delivered(pair);
  t.like(core.sendTimes, { failures: 1, done: { count: 1, sumSeconds: 0.04 } });
  t.is(core.refusals.of('gateway-late'), 4);
});

test('the uses of an old secret key are listed only while the key is valid', async (t) => {
  const { core, startWorker, scrape } = broker();
  const series = 'flotilla_old_secret_authentications_total{user="shop"}';
  core.values.oldSecrets = [[{ user: 'shop' }, 0]];
  startWorker().values.oldSecrets = [[{ user: 'shop' }, 2]];
  t.like(await scrape(), { [series]: 2 });
  core.values.oldSecrets = [];
  t.false(series in (await scrape()));
});

test('S129 the core records the discards of a worker in one batch per turn, and the rest when it stops', async (t) => {
  const [clock, pool, pair] = [new FakeClock(), fakePool(), linkPair()];
  const recorded: Discard[] = [];
  collectDiscards(pool, { record: (discard) => void recorded.push(discard) });
  pool.start(pair);
  const sink = reportDiscards(pair.core, clock);
  const expired = { topic: 'orders', reader: 'billing', reason: 'expired', count: 2 } as const;
  const denied = { ...expired, reason: 'denied' } as const;
  for (const discard of [expired, denied, expired]) sink.record(discard);
  clock.advance(0);
  await delivered(pair);
  t.deepEqual(recorded.splice(0), [{ ...expired, count: 4 }, denied]);
  sink.record(denied);
  sink[Symbol.dispose]();
  await delivered(pair);
  t.deepEqual(recorded, [denied]);
});

test("the core shows a running worker's notices, and logs its expensive filters", async (t) => {
  const [clock, pool, pair] = [new FakeClock(), fakePool(), linkPair(2)];
  const [coreLoad, filterLoad] = [new FilterLoad(), new FilterLoad()];
  const logged: FilterOwner[] = [];
  coreLoad.onExpensive = (owner) => void logged.push(owner);
  const notices = collectNotices(pool, coreLoad);
  reportNotices(pair.core, { clock, filterLoad, notices: () => ['the event loop is stalling'] });
  pool.start(pair);
  const owner = { user: 'shop', topic: 'orders', group: '' };
  for (let n = 0; n < 3; n++) filterLoad.recordExpensive(owner);
  clock.advance(2000);
  await delivered(pair);
  t.deepEqual(logged, [owner]);
  t.deepEqual(notices(), ['gateway worker 2: the event loop is stalling']);
  pair.exit();
  t.deepEqual(notices(), []);
});

test('health mentions a missing worker, and then its restart for 15 minutes', async (t) => {
  const [clock, metrics, fake] = [new FakeClock(), new Metrics(), fakePool()];
  const pool = {
    ...fake,
    restarts: 0,
    get workers() {
      return fake.workers;
    },
    get available() {
      return fake.workers;
    },
  };
  const notices = observePool(pool, { count: 2, clock, metrics });
  const crashing = linkPair(2);
  for (const pair of [linkPair(1), crashing]) pool.start(pair);
  t.deepEqual(notices(), []);
  crashing.exit();
  pool.restarts += 1;
  t.regex(notices().join(), /^only 1 of 2 gateway workers can serve clients/);
  t.regex(await metrics.render(), /_workers 1\n.*_configured 2\n.*_restarts_total 1\n/s);
  pool.start(linkPair(2));
  t.regex(notices().join(), /was restarted in the last 15 minutes \(1 restart since/);
  clock.advance(15 * 60_000);
  t.deepEqual(notices(), []);
});
