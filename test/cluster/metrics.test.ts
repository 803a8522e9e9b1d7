import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import {
  gatewayMetrics,
  messageMetrics,
  namesrvMetrics,
  processMetrics,
  raftMetrics,
  storageMetrics,
} from '../../src/metrics/catalog.ts';

async function scrape(adminAddress = ''): Promise<string> {
  return (await fetch(`http://${adminAddress}/metrics`)).text();
}

function declaredIn(text: string): readonly string[] {
  return [...text.matchAll(/^# TYPE (\S+)/gm)].map(([, name = '']) => name).toSorted();
}

test.serial('processes expose the metrics in the catalog and count their traffic', async (t) => {
  t.timeout(300_000);
  const cluster = await LocalCluster.start({
    brokers: 1,
    segmentBytes: 4 << 20,
    sets: ['metrics.maxSeries=1'],
  });
  t.teardown(() => cluster.stop());
  const [broker] = cluster.brokers;
  for (const name of ['orders', 'audit']) await cluster.createTopic({ name, queues: 2 });
  await using flotilla = await connect({ addresses: broker?.clientAddress });
  for (const value of ['a', 'b', 'c']) await flotilla.send('orders', value);
  await flotilla.send('audit', 'd');
  await using consumer = flotilla.consumer('orders', { group: 'billing' });
  await (await consumer.receive({ max: 1 }))[0]?.ack();
  for (const group of ['billing', 'shipping']) await flotilla.admin.updateGroup({ group, paused: true });

  const text = await scrape(broker?.adminAddress);
  const own = { ...gatewayMetrics, ...raftMetrics, ...storageMetrics, ...messageMetrics };
  t.deepEqual(declaredIn(text), Object.keys({ ...processMetrics, ...own }).toSorted());
  t.regex(text, /^flotilla_messages_in_total\{topic="orders"\} 3$/m);
  t.regex(text, /^flotilla_messages_in_total\{topic="\(others\)"\} 1$/m);
  t.regex(text, /^flotilla_metrics_left_out\{of="topics"\} 1$/m);
  t.regex(text, /^flotilla_messages_out_total\{topic="orders",group="billing"\} [1-3]$/m);
  t.regex(text, /^flotilla_consumer_lag_messages\{topic="orders",group="billing"\} 2$/m);
  t.regex(text, /^flotilla_consumer_lag_seconds\{topic="orders",group="billing"\} [\d.e-]+$/m);
  t.regex(text, /^flotilla_consumer_paused\{group="billing"\} 1$/m);
  t.regex(text, /^flotilla_consumer_paused\{group="\(others\)"\} 1$/m);
  t.regex(text, /^flotilla_send_duration_seconds_count\{result="done"\} 4$/m);
  t.regex(text, /^flotilla_rpc_server_duration_seconds_count\{method="Admin\/CreateTopic",code="OK"\} 2$/m);
  const count = (name: string): number => Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1]);
  t.is(count('flotilla_log_fsync_duration_seconds_count'), count('flotilla_log_fsyncs_total'));
  t.true(count('flotilla_raft_commit_duration_seconds_count') >= 4);

  const served = { ...processMetrics, ...gatewayMetrics, ...namesrvMetrics };
  t.deepEqual(declaredIn(await scrape(cluster.namesrvs[0]?.adminAddress)), Object.keys(served).toSorted());
});
