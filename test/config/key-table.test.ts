import test from 'ava';
import { brokerKeys } from '../../src/config/keys.ts';
import { envName } from '../../src/config/layers.ts';
import { resolve } from '../../src/config/resolve.ts';

const members = ['a=127.0.0.1:10912,127.0.0.1:10911'];
const flags = { cluster: 'demo', group: 'g0', name: 'a', dataDir: '/data', members };

test('the displayed value of a key parses back to the same value', (t) => {
  const { values } = resolve(brokerKeys, { env: {}, flags });
  const shown = Object.entries(brokerKeys)
    .filter(([name]) => name in values)
    .map(([name, key]) => `${name}=${(key as { show(v: unknown): string }).show(Reflect.get(values, name))}`);
  t.deepEqual(resolve(brokerKeys, { env: {}, sets: shown }).values, values);
});

test('every key has a variable of its own', (t) => {
  const names = Object.keys(brokerKeys).map(envName);
  t.is(new Set(names).size, names.length);
  t.is(envName('raft.electionTimeout'), 'FLOTILLA_RAFT__ELECTION_TIMEOUT');
});
