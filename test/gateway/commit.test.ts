import { randomBytes } from 'node:crypto';
import test from 'ava';
import { done, refused, unknown, type Outcome } from '../../src/errors/outcome.ts';
import { allRights } from '../../src/gateway/access/rights.ts';
import { detachedLimits } from '../../src/gateway/call-limits.ts';
import { commitAs, type Commit } from '../../src/gateway/send/commit.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { FakeBackend } from '../support/fake-backend.ts';

const send = { ok: true, topic: 'out', records: Buffer.alloc(1), count: 1, types: 0 } as const;

function commitOf(change: Partial<Commit> = {}, count = 1): Commit {
  const acks = [{ topic: 'in', group: 'g', entries: [{ handle: 'h', messageId: '', count }] }];
  return { key: randomBytes(16), sends: [send], acks, ...change };
}

/** Returns the error code or the kind of the commit's outcome, given the leader's response. */
async function run(
  request: Commit,
  response: Outcome<null> = done(null),
  rights = allRights,
): Promise<string> {
  const backend = new FakeBackend([]);
  backend.commit = () => Promise.resolve(response);
  const state = { backend, clients: { closedRefusal: () => undefined } };
  const outcome = await commitAs(state, rights, request, detachedLimits(systemClock, 60_000));
  return outcome.kind === 'refused' ? outcome.code : outcome.kind;
}

test('a commit needs the rights to send and to consume', async (t) => {
  for (const denied of ['pub topic out', 'sub topic in', 'sub group g'])
    t.is(
      await run(commitOf(), done(null), { ...allRights, may: (...right) => right.join(' ') !== denied }),
      'FORBIDDEN',
    );
});

test('the limits apply to the whole commit', async (t) => {
  const half = { ...send, count: 512, records: Buffer.alloc(8 << 20) };
  t.is(await run(commitOf({ sends: [half, half] }, 1024)), 'done');
  t.is(await run(commitOf({}, 1025)), 'LIMIT_EXCEEDED');
  t.is(await run(commitOf({ sends: [half, { ...half, count: 513 }] })), 'LIMIT_EXCEEDED');
  t.is(await run(commitOf({ sends: [half, { ...half, count: 1 }, send] })), 'LIMIT_EXCEEDED');
  t.is(await run(commitOf({ key: Buffer.alloc(0) })), 'INVALID_ARGUMENT');
});

test('a commit is never refused after an attempt with an unknown outcome', async (t) => {
  const request = commitOf();
  const lost = refused('RECEIPT_INVALID', 'lost');
  const outcomes: string[] = [];
  for (const response of [lost, lost, unknown('timeout'), lost, lost, done(null)])
    outcomes.push(await run(request, response));
  t.deepEqual(outcomes, ['RECEIPT_INVALID', 'RECEIPT_INVALID', 'unknown', 'unknown', 'unknown', 'done']);
});
