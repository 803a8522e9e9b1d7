import test from 'ava';
import type { Finding } from '../../src/client/admin/types/cluster.ts';
import type { BrokerGroupPicture, BrokerPicture } from '../../src/dashboard/model.ts';
import { clusterPage, verdict } from '../../src/dashboard/pages/cluster-page.ts';
import { markup } from '../../src/dashboard/pages/markup.ts';

const broker = (name: string): BrokerPicture => ({
  name,
  clientAddress: '127.0.0.1:1',
  live: true,
  leads: name === 'a',
  status: undefined,
  isLate: false,
  member: undefined,
});
const group: BrokerGroupPicture = {
  name: 'g0',
  mode: 'open',
  term: 3,
  leader: 'a',
  topics: 2,
  brokers: [broker('a'), broker('b')],
};
const finding = (level: Finding['level'], what: string): Finding => ({
  group: 'g0',
  level,
  what,
  next: 'wait',
});
const history = { charts: markup`messages per second`, command: 'flotilla cluster history' };
const nothing = {
  clusterName: 'c',
  findings: [],
  moves: { first: [], total: 0 },
  isWhole: true,
};

test('one sentence summarizes the health of the cluster', (t) => {
  const groups = [group];
  const sentence = (...findings: Finding[]): readonly string[] => verdict({ groups, findings });
  t.deepEqual(sentence(), ['good', 'Healthy: all 2 brokers are up, and a is the leader.']);
  t.deepEqual(sentence(finding('warning', 'b is slow')), [
    'warning',
    'Available, but needs attention: b is slow.',
  ]);
  t.is(verdict({ groups, findings: [finding('warning', 'a is slow')], awaitsLeader: true })[0], 'unknown');
  t.deepEqual(sentence(finding('critical', 'no leader'), finding('warning', 'b is slow')), [
    'critical',
    'g0 cannot store messages: 2 problems.',
  ]);
});

test('a drained broker group comes with an explanation', (t) => {
  const textOf = (mode: BrokerGroupPicture['mode']) =>
    clusterPage({ ...nothing, groups: [{ ...group, mode }] }, history).main.text;
  t.regex(textOf('draining'), /drained: new messages go to other broker groups/);
  t.notRegex(textOf('open'), /other broker groups/);
});

test('unavailable values are shown as unknown, never as zero', (t) => {
  const text = clusterPage({ ...nothing, groups: [group] }, history).main.text;
  t.regex(text, /<dt>Disk<\/dt><dd><span class="unknown">unknown<\/span>/);
  const empty = clusterPage({ ...nothing, groups: [] }, history).main.text;
  t.regex(empty, /No brokers have registered yet/);
  t.notRegex(empty, /per second/);
});
