import test from 'ava';
import { Login } from '../../../src/gateway/access/login.ts';
import {
  decodeUser,
  encodeUser,
  type AccessChange,
  type User,
} from '../../../src/store/settings/access-codec.ts';
import { AccessTable } from '../../../src/store/settings/access.ts';
import { revocationRule } from '../../../src/store/settings/revocations.ts';

type Change = Exclude<AccessChange, { kind: 'adoptUser' }>;

const user = 'alice';
const set = (secret: string, enabled = true): Change => ({
  kind: 'setUser',
  user,
  sealedSecret: Buffer.from(secret),
  administrator: true,
  enabled,
});
const remove: Change = { kind: 'deleteUser', user };
const evict: Change = { kind: 'deleteRule', user, rule: revocationRule('replacedSecrets') };
const disable: readonly Change[] = [
  set('old', false),
  { kind: 'deleteRule', user, rule: revocationRule('all') },
];

/** Logs in at a server that receives the user over the wire, as a NameServer does, and sees only the result of each `apply`. */
function logIn({ hasVersions = true } = {}): { login: Login; apply: (changes: readonly Change[]) => void } {
  const table = new AccessTable();
  let users = new Map<string, User>();
  let ms = 0;
  const apply = (changes: readonly Change[]): void => {
    for (const change of changes) table.apply({ ...change, stamp: { ms: (ms += 1), brokerGroup: 'g0' } });
    users = new Map([...table.users].map(([name, one]) => [name, decodeUser(encodeUser(one))]));
  };
  apply([set('old')]);
  const known = users.get(user);
  if (known === undefined) throw new Error('the user was not created');
  const { revocations: _revocations, ...plain } = known;
  const login = new Login(hasVersions ? known : plain, {
    users: () => users,
    secretOf: (one) => one.sealedSecret,
  });
  return { login, apply };
}

for (const [what, isRevoked, changes] of [
  ['deleted', true, [remove]],
  ['re-created with a new secret key', true, [remove, set('new')]],
  ['re-created with the same secret key', true, [remove, set('old')]],
  ['disabled and enabled again', true, [...disable, set('old')]],
  ['given a new secret key and evicted', true, [set('new'), evict]],
  ['given a new secret key', false, [set('new')]],
  ['given the same secret key and evicted', false, [set('old'), evict]],
] as const)
  test(`a login ${isRevoked ? 'is revoked' : 'stays valid'} if its user is ${what}`, (t) => {
    const { login, apply } = logIn();
    apply(changes);
    t.deepEqual(
      [login.may('pub', 'topic', 'orders'), login.administrator, login.isRevoked],
      [!isRevoked, !isRevoked, isRevoked],
    );
  });

test('a revocation is final', (t) => {
  const { login, apply } = logIn();
  apply([set('old', false)]);
  t.true(login.isRevoked);
  apply([set('old')]);
  t.true(login.isRevoked);
});

test('an eviction does not affect a later key rotation', (t) => {
  const { login, apply } = logIn();
  apply([evict]);
  t.deepEqual(login.rules, []);
  apply([set('new')]);
  t.false(login.isRevoked);
});

test('a login survives the upgrade of a leader that reported no versions', (t) => {
  t.false(logIn({ hasVersions: false }).login.isRevoked);
});

test('a login with a rotated key survives the upgrade of the leader, unless its user was evicted', (t) => {
  const old: User = {
    name: user,
    sealedSecret: Buffer.from('old'),
    administrator: true,
    enabled: true,
    rules: [],
  };
  const rotated = { ...old, sealedSecret: Buffer.from('new') };
  for (const replacedSecrets of [0, 2]) {
    const users = new Map<string, User>([[user, rotated]]);
    const login = new Login(old, { users: () => users, secretOf: (one) => one.sealedSecret });
    t.deepEqual(login.rules, []);
    users.set(user, { ...rotated, revocations: { all: 1, replacedSecrets } });
    t.is(login.isRevoked, replacedSecrets > 0);
  }
});
