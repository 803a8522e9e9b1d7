import test from 'ava';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { brokerKeys, namesrvKeys, type KeyTable } from '../../src/config/keys.ts';
import { resolveNamesrvConfig } from '../../src/config/namesrv-config.ts';
import { differencesOf, disagreeing, type BrokerSettings } from '../../src/model/settings.ts';

const keys: KeyTable = { ...brokerKeys, ...namesrvKeys };
const keyFiles = ['auth.adminFile', 'auth.secretsKeyFile', 'tls.keyFile', 'peerTls.keyFile'];
const secrets = [
  '7e'.repeat(32),
  'root:c2VjcmV0+/==',
  'https://root:hunter2@example.com/a',
  '-----BEGIN PRIVATE KEY-----\nMC4C/AQAw',
];
/** The keys that accept arbitrary text but hold no secret. Add a new key here only if its value is safe to display. */
const publicTexts = [
  'cluster',
  'group',
  'name',
  'site',
  'dataDir',
  'raft.preferredLeader',
  'mqtt.topic',
  'tls.certFile',
  'tls.caFile',
  'peerTls.certFile',
  'peerTls.caFile',
  'auth.certificates.caFile',
  'auth.allowPlaintextTokens',
];
/** These keys refuse a value that looks like a secret, as archive.test.ts checks. */
const guarded = ['archive.region', 'archive.caFile', 'archive.credentialsFile'];

function broker(name: string, group: string, ...sets: readonly string[]): BrokerSettings {
  const members = [`${name}=127.0.0.1:1,127.0.0.1:2`];
  const flags = { cluster: 'test', group, name, dataDir: `/data/${name}`, members };
  const { settings = [] } = resolveBrokerConfig({ env: {}, flags, sets });
  return { broker: name, brokerGroup: group, settings };
}

/** Returns the values that a broker and a NameServer list for their key files, if all of these keys are set to `value`. */
function listed(value: string): readonly (string | undefined)[] {
  const sets = [
    ...keyFiles.map((name) => `${name}=${value}`),
    ...['tls.certFile', 'peerTls.certFile', 'peerTls.caFile'].map((name) => `${name}=/public.pem`),
  ];
  const nameServer = resolveNamesrvConfig({ env: {}, flags: { cluster: 'test' }, sets });
  const settings = [...broker('a', 'g0', ...sets).settings, ...(nameServer.settings ?? [])];
  return [...new Set(settings.filter(({ key }) => keyFiles.includes(key)).map((setting) => setting.value))];
}

test('every key that could hold a secret either names a key file or is listed as public', (t) => {
  const suspects = Object.entries(keys).filter(
    ([name, { schema }]) =>
      /secret|passw|token|credential|key/i.test(name) ||
      ['hunter2', ...secrets].some((secret) => schema.safeParse(secret).success),
  );
  const known = [...keyFiles, ...guarded, ...publicTexts].toSorted();
  t.deepEqual(suspects.map(([name]) => name).toSorted(), known, "hide secrets in the new key's `show`");
});

test('the path of a key file is listed, but a secret in its place is hidden', (t) => {
  for (const path of ['/etc/flotilla/admin.key', 'admin.key', '/keys/2026-01-31T08:00/a', 'C:\\keys\\a'])
    t.deepEqual(listed(path), [path]);
  for (const secret of secrets) t.deepEqual(listed(secret), ['(hidden)'], secret);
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
