import test from 'ava';
import { findingsOf, type BrokerGroupFacts } from '../../../src/client/admin/findings.ts';
import { diskNotices } from '../../../src/client/admin/disk-findings.ts';
import { withRemoval } from '../../../src/client/admin/facts.ts';
import { storeTimeNotices } from '../../../src/client/admin/process-findings.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import { facts, group, member, status, voters } from './members.ts';

function found(given: BrokerGroupFacts): string[] {
  return findingsOf(given).map(({ level, what }) => `${level}: ${what}`);
}

test('a healthy broker group has no findings, whatever its size', (t) => {
  t.deepEqual(found(facts()), []);
  t.deepEqual(found(facts({ members: group([member('a', { leads: true })]), statuses: [status('a')] })), []);
});

test('store times that only finalizing can correct are a notice', (t) => {
  const leader = status('a', { storeTimeLeadMs: 8 * 3_600_000 });
  t.deepEqual(found(facts({ statuses: [leader, status('b'), status('c')] })), []);
  t.regex(storeTimeNotices(leader).join(), /"g0" are 8 h ahead of the clock.*finalize-upgrade/);
  t.deepEqual(storeTimeNotices(status('b')), []);
});

test('a missing leader is critical, and the finding names the brokers that respond', (t) => {
  const leaderless = { ...facts().group, leader: undefined };
  const [first] = found(facts({ members: undefined, group: leaderless, statuses: [status('b')] }));
  t.is(first, 'critical: no leader; brokers that respond: b');
  t.is(found(facts({ members: undefined }))[0], 'critical: the leader "a" does not respond');
});

test('only responding voters count toward the quorum', (t) => {
  const dead = (...names: string[]) =>
    facts({ members: group(voters.map((v) => (names.includes(v.name) ? { ...v, alive: false } : v))) });
  t.deepEqual(found(dead('b')), [
    'warning: the group cannot tolerate another failure: 2 of 3 voters respond, and 2 are needed',
    'warning: "b" does not respond to the leader',
  ]);
  t.is(found(dead('b', 'c'))[0], 'critical: 1 of 3 voters respond, but 2 are needed');
  t.is(
    found(facts({ members: group(voters.slice(0, 2)) }))[0],
    'warning: the group cannot tolerate another failure: 2 of 2 voters respond, and 2 are needed',
  );
  t.regex(
    found(facts({ members: group([...voters, member('d')]) }))[0] ?? '',
    /4 voters tolerate no more failures/,
  );
});

test('a problem of one member comes with advice', (t) => {
  const cases = [
    [{ seenDiskId: 'other', alive: false }, /a different disk.*/, /replace b b b:1/],
    [{ role: 'learner', alive: false }, /does not respond/, /raft\.join.*remove b/],
    [{ busy: true }, /memory or disk is full/, /disk/],
    [
      { caughtUp: false, lagEntries: 12_345, lagBytes: 3 << 20 },
      /12,345 entries behind \(3\.0 MiB\), replicate/,
      /wait/,
    ],
  ] as const;
  for (const [rest, what, next] of cases) {
    const members = group(
      [voters[0], member('b', rest), member('c'), member('d'), member('e')].filter((m) => m !== undefined),
    );
    const finding = findingsOf(facts({ members })).find((each) => each.what.startsWith('"b"'));
    t.regex(finding?.what ?? '', what);
    t.regex(finding?.next ?? '', next);
    t.is(finding?.level, 'warning');
  }
});

test('the advice for a broker that does not respond distinguishes a refused connection from a timeout', (t) => {
  const members = group(voters.map((voter) => ({ ...voter, alive: voter.name !== 'b' })));
  const advice = (given: Partial<BrokerGroupFacts>): string =>
    findingsOf(facts({ members, ...given }))
      .map(({ next }) => next)
      .join('\n');
  const byLeader = (cause: string): string => {
    const failedConnections = [{ what: 'cannot connect', cause, peer: 'b' }];
    const diagnostics = {
      certificates: [],
      rejectedFiles: [],
      issuers: [],
      lockedOutUsers: 0,
      failedConnections,
    };
    return advice({ statuses: [status('a', { diagnostics })] });
  };
  const errors = (text: string) => new Map([['b', new FlotillaError('UNREACHABLE', text)]]);
  const late = errors('b:2: the connection attempt timed out');
  const brokers = [{ name: 'b', clientAddress: 'b:2', peerAddress: 'b:1', live: false }];
  const leaderless = { members: undefined, statuses: [], group: { ...facts().group, brokers } };
  for (const text of [
    byLeader('the peer did not respond in time'),
    advice({ errors: late }),
    advice({ ...leaderless, errors: late }),
  ]) {
    t.regex(text, /connections to "b" time out instead of being refused, so check for a frozen process/);
    t.notRegex(text, /\bstart /);
  }
  for (const text of [
    byLeader('connect ECONNREFUSED 10.0.0.2:1'),
    advice({ ...leaderless, errors: errors('b:2: connect ECONNREFUSED 10.0.0.2:2') }),
  ]) {
    t.regex(text, /^start /);
    t.notRegex(text, /frozen/);
  }
});

test('problems that brokers report are findings, unless the brokers are not members', (t) => {
  const statuses = [
    status('a', { problems: ['its disk is full'] }),
    status('b', { ready: false }),
    status('c'),
    status('gone', { ready: false, membership: 'removed' }),
  ];
  t.deepEqual(found(facts({ statuses })), ['warning: "a": its disk is full', 'warning: "b" is not ready']);
  t.deepEqual(found(facts({ members: group(voters, { committed: false }) })), [
    'warning: a membership change is not committed yet',
  ]);
});

test('a removed broker is not a ready voter, even before it learns of its removal', (t) => {
  const members = group(voters);
  t.like(withRemoval(status('d'), members), { membership: 'removed', ready: false });
  t.like(withRemoval(status('b'), members), { membership: 'voter', ready: true });
  t.like(withRemoval(status('d'), undefined), { membership: 'voter', ready: true }, 'the state is unknown');
  t.like(withRemoval(status('d', { membership: 'none' }), members), { membership: 'none' }, 'it waits');
});

test('a broker group that does not run at all can be forgotten', (t) => {
  const [first] = findingsOf(facts({ members: undefined, statuses: [] }));
  t.like(first, { level: 'critical', what: 'none of its brokers is running' });
  t.regex(first?.next ?? '', /flotilla cluster forget g0/);
});

test('no backlog is blamed if other files fill the disk', (t) => {
  const topics = [{ topic: 'orders', kind: 'group', name: 'billing', bytes: 500, isRefused: true }];
  const sizes = { roomBytes: 0, cleanupBytes: 0, logBytes: 0, queueFileBytes: 500, heldBytes: 500 };
  const leader = status('a', { disk: { ...sizes, topics, discards: [] } });
  t.deepEqual(found(facts({ statuses: [leader, status('b'), status('c')] })), [
    'warning: sends are refused because other files fill the disk',
  ]);
  t.deepEqual(diskNotices(leader), []);
});

test('a full disk and a refused topic name the holder and the command that releases it', (t) => {
  const disk = {
    roomBytes: 1000,
    cleanupBytes: 600,
    logBytes: 0,
    queueFileBytes: 500,
    heldBytes: 500,
    fullInMs: 7_200_000,
    topics: [{ topic: 'orders', kind: 'group', name: 'billing', bytes: 500, isRefused: true }],
    discards: [{ topic: 'clicks', reader: 'stats', reason: 'retention', count: 2 }],
  };
  const leader = status('a', { disk });
  const findings = findingsOf(
    facts({ statuses: [leader, status('c'), status('b', { problems: ['its disk is full'] })] }),
  );
  t.is(findings.length, 2);
  for (const { next } of findings) t.regex(next, /flotilla group delete billing --topic orders/);
  t.regex(
    diskNotices(leader).join(' '),
    /in about 2 h.* group billing.* 2 unread messages of topic clicks for stats/,
  );
});
