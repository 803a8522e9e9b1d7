import test from 'ava';
import { clusterCharts, diskChart } from '../../src/dashboard/pages/history.ts';
import { markup } from '../../src/dashboard/pages/markup.ts';
import { HistoryReader } from '../../src/dashboard/read/history-reader.ts';
import type { HistoryPicture } from '../../src/dashboard/read/history.ts';
import { FakeClock } from '../support/fake-clock.ts';

const picture: HistoryPicture = {
  period: '5m',
  timesMs: [10_000, 20_000, 30_000, 40_000, 50_000],
  coverage: ['all', 'all', 'none', 'some', 'none'],
  series: [
    { measure: 'sent', name: '', values: [0, 100, undefined, 50, undefined] },
    { measure: 'syncP99Ms', name: 'broker-0', values: [4, 4, 4, 4, 4] },
  ],
  events: [{ atMs: 30_000, brokerGroup: 'g0', kind: 'election', text: '<b> became leader' }],
  missing: [{ broker: 'broker-1', reason: 'broker-1 did not respond' }],
};

test('a chart breaks its line at a gap, marks elections, and shows no outdated value as current', (t) => {
  const { text } = clusterCharts(picture).charts;
  t.true(text.includes('d="M0 500h0L1 0M3 250h0"'));
  t.regex(text, /<rect class="gap-none" x="37.5%" width="25.00%"/);
  t.regex(text, /<rect class="gap-some"/);
  t.regex(text, /class="mark election"[^>]*><title>g0: &lt;b&gt; became leader<\/title><line x1="50%"/);
  t.regex(text, />no data<\/strong> <small>peak 100</);
  t.regex(text, /broker-1 did not respond/);
});

test('the page of a process charts only its own disk syncs', (t) => {
  t.regex(markup`${diskChart(picture, 'broker-0')}`.text, /Disk sync latency[^]*>4<\/strong>/);
  t.false(diskChart(picture, 'broker-1'));
});

test('a page does not wait for a broker that hangs', async (t) => {
  const clock = new FakeClock();
  const brokers = [{ name: 'a', live: true, clientAddress: 'a:1', peerAddress: 'a:2' }];
  const view = {
    clusterName: 'c',
    groups: [{ name: 'g0', term: 1, leader: 'a', brokers, topics: new Map() }],
  };
  const reading = new HistoryReader(() => new Promise(() => undefined), clock).read(view, {}, 60_000);
  clock.advance(400);
  t.deepEqual((await reading).missing, [{ broker: 'a', reason: 'a has not responded yet' }]);
});
