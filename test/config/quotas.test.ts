import test from 'ava';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { defaultQuotas } from '../../src/config/quotas.ts';

const members = [{ name: 'a', clientAddress: '127.0.0.1:10911', peerAddress: '127.0.0.1:10912' }];
const flags = { cluster: 'test', group: 'g0', name: 'a', dataDir: 'data', members };

test('each table has a key for the broker group and a key per user if users share it', (t) => {
  const sets = [
    'limits.topics=20',
    'limits.topicsPerUser=10',
    'limits.consumerGroups=21',
    'limits.consumerGroupsPerUser=11',
    'limits.sessions=22',
    'limits.sessionsPerUser=12',
    'limits.claims=23',
    'limits.claimsPerUser=13',
    'limits.retained=24',
    'limits.retainedPerUser=14',
    'limits.locks=25',
    'limits.locksPerUser=15',
    'limits.users=26',
    'limits.devices=27',
  ];
  t.deepEqual(resolveBrokerConfig({ env: {}, flags, sets }).quotas, {
    ...defaultQuotas,
    topics: 20,
    topicsPerUser: 10,
    consumerGroups: 21,
    consumerGroupsPerUser: 11,
    sessions: 22,
    sessionsPerUser: 12,
    claims: 23,
    claimsPerUser: 13,
    retained: 24,
    retainedPerUser: 14,
    locks: 25,
    locksPerUser: 15,
    users: 26,
    devices: 27,
  });
});

test('a limit outside its range is refused', (t) => {
  const values = {
    topics: 0,
    users: 50_001,
    devices: 1_000_001,
    blockedPerQueue: 99,
    selectorWindow: 50_001,
    filterWindow: 200_001,
  };
  for (const [name, value] of Object.entries(values))
    t.throws(() => resolveBrokerConfig({ env: {}, flags, sets: [`limits.${name}=${value}`] }), {
      message: new RegExp(`limits.${name}`),
    });
});

test('the error for a limit that is not a number says how to write one', (t) => {
  for (const value of ['10k', '1_000_000'])
    t.throws(() => resolveBrokerConfig({ env: {}, flags, sets: [`limits.retries=${value}`] }), {
      message: /limits.retries.*without separators or a suffix/,
    });
});
