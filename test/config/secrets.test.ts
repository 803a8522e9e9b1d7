import test from 'ava';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { brokerKeys, namesrvKeys, type KeyTable } from '../../src/config/keys.ts';
import { resolveNamesrvConfig } from '../../src/config/namesrv-config.ts';
import { differencesOf, disagreeing, type BrokerSettings } from '../../src/model/settings.ts';

const keys: KeyTable = { ...brokerKeys, ...namesrvKeys };
const secrets = ['hunter2', '7e'.repeat(32), 'root:c2VjcmV0+/==', 'https://root:hunter2@example.com/a'];
/** The keys that accept arbitrary text but hold no secret. Add a new key here only if its value is safe to display. */
const publicTexts = new Set([
  'cluster',
  'group',
  'name',
  'dataDir',
  'raft.preferredLeader',
  'tls.certFile',
  'tls.caFile',
  'peerTls.certFile',
  'peerTls.caFile',
]);

function broker(name: string, group: string, ...sets: readonly string[]): BrokerSettings {
  const members = [`${name}=127.0.0.1:1,127.0.0.1:2`];
  const flags = { cluster: 'test', group, name, dataDir: `/data/${name}`, members };
  const { settings = [] } = resolveBrokerConfig({ env: {}, flags, sets });
  return { broker: name, brokerGroup: group, settings };
}

test('every key that could hold a secret is either hidden or listed as public', (t) => {
  const unhidden = Object.entries(keys).filter(
    ([name, { schema, isSecret }]) =>
      !isSecret &&
      (/secret|passw|token|credential|key/i.test(name) ||
        secrets.some((secret) => schema.safeParse(secret).success)),
  );
  t.deepEqual(new Set(unhidden.map(([name]) => name)), publicTexts, 'set isSecret on the new key');
});

test('brokers and NameServers hide the value of every secret key', (t) => {
  const names = Object.keys(keys).filter((name) => keys[name]?.isSecret === true);
  const sets = [
    ...names.map((name) => `${name}=root:hunter2`),
    ...['tls.certFile', 'peerTls.certFile', 'peerTls.caFile'].map((name) => `${name}=/public.pem`),
  ];
  const nameServer = resolveNamesrvConfig({ env: {}, flags: { cluster: 'test' }, sets });
  for (const { settings = [] } of [broker('a', 'g0', ...sets), nameServer]) {
    t.notRegex(JSON.stringify(settings), /hunter2/);
    t.is(settings.filter(({ value }) => value === '(hidden)').length, names.length);
  }
});

test('names, paths and per-group keys are not reported as differences', (t) => {
  const brokers = [broker('a', 'g0', 'raft.preferredLeader=a'), broker('b', 'g1', 'listen=127.0.0.1:7')];
  t.deepEqual(differencesOf(brokers), []);
});

test('differences name the brokers of each value, most common value first', (t) => {
  const differences = differencesOf([
    broker('a', 'g0', 'commitLog.retention.maxAge=1h', 'raft.preferredLeader=a'),
    broker('b', 'g0', 'commitLog.retention.maxAge=3d'),
    broker('c', 'g1', 'tls.caFile=/ca.pem'),
  ]);
  t.deepEqual(
    differences.map(({ key, brokerGroup, values }) => [
      key,
      brokerGroup,
      values.map((v) => v.brokers.join()),
    ]),
    [
      ['raft.preferredLeader', 'g0', ['a', 'b']],
      ['commitLog.retention.maxAge', undefined, ['b,c', 'a']],
      ['tls.caFile', undefined, ['a,b', 'c']],
    ],
  );
  t.deepEqual(disagreeing(differences, 'a', 'commitLog.retention.maxAge'), ['b', 'c']);
  t.deepEqual(disagreeing(differences, 'c', 'raft.preferredLeader'), []);
});
