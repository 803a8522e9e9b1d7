import test from 'ava';
import { hashPassword } from '../../../src/gateway/access/password-hash.ts';
import { PasswordVerifier } from '../../../src/gateway/access/password-verifier.ts';
import { systemClock, nextTurn } from '../../../src/runtime/clock.ts';

const password = Buffer.from('1234');
const hash = hashPassword(password);
const matches = { kind: 'done', value: true };
const present = { share: 'fleet', hasLeft: () => false };

test('many logins at once leave turns of the event loop to other work', async (t) => {
  const verifier = new PasswordVerifier(systemClock, { waiting: 200, waitMs: Infinity });
  const results: unknown[] = [];
  const all = Array.from({ length: 200 }, async () =>
    results.push(await verifier.verify(password, hash, present)),
  );
  await nextTurn(systemClock);
  t.true(results.length < 50);
  await Promise.all(all);
  t.deepEqual(
    results,
    all.map(() => matches),
  );
});

test('a full or slow queue refuses a login, and expensive hashes do not displace cheap ones', async (t) => {
  const verifier = new PasswordVerifier(systemClock, { waiting: 1, waitMs: Infinity });
  const expensive = { ...hash, iterations: 5000 };
  const results = await Promise.all(
    [expensive, expensive, expensive, hash].map((one) => verifier.verify(password, one, present)),
  );
  t.like(results, [{ value: false }, { code: 'OVERLOADED' }, { value: false }, matches]);
  t.like(await verifier.verify(password, hash, present), matches);
  t.like(await new PasswordVerifier(systemClock, { waiting: 1, waitMs: 0 }).verify(password, hash, present), {
    code: 'OVERLOADED',
  });
});

test('expensive hashes that are short of CPU are congested once a login has waited 1.5 s, and until their queue is short', async (t) => {
  let [nowMs, cpuMs] = [0, 0];
  const verifier = new PasswordVerifier({ ...systemClock, monotonicMs: () => nowMs }, undefined, () => cpuMs);
  const burst = (): Promise<unknown> =>
    Promise.all([1, 2, 3, 4].map(() => verifier.verify(password, { ...hash, iterations: 2001 }, present)));
  for (const [waitMs, cores, isCongested] of [
    [1499, 0.2, false],
    [1500, 0.2, true],
    [1499, 0.2, true],
    [1500, 1, false],
  ] as const) {
    const verified = burst();
    nowMs += waitMs;
    cpuMs += cores * waitMs;
    t.is(verifier.isCongested, isCongested);
    await verified;
    t.false(verifier.isCongested);
  }
});

/** Verifies expensive hashes, and returns the names of the logins in the order of their results. Refused ones are in parentheses. */
async function order(names: string, { waiting = 100, elapsedMs = 0, left = '' } = {}): Promise<string> {
  let nowMs = 0;
  const verifier = new PasswordVerifier(
    { ...systemClock, monotonicMs: () => nowMs },
    { waiting, waitMs: 10_000 },
  );
  const results: string[] = [];
  const all = names.split(' ').map(async (name) => {
    const applicant = { share: name.charAt(0), hasLeft: () => left.includes(name) };
    const { kind } = await verifier.verify(password, { ...hash, iterations: 2001 }, applicant);
    results.push(kind === 'done' ? name : `(${name})`);
  });
  nowMs = elapsedMs;
  await Promise.all(all);
  return results.join(' ');
}

test('no hash is computed for a client that has left', async (t) => {
  t.is(await order('a1 a2 a3 a4', { left: 'a2 a4' }), 'a1 (a4) (a2) a3');
});

test('the newest login goes first once logins wait long, and overdue logins are refused', async (t) => {
  t.is(await order('a1 a2 a3 a4'), 'a1 a2 a3 a4');
  t.is(await order('a1 a2 a3 a4', { elapsedMs: 500 }), 'a1 a4 a3 a2');
  t.is(await order('a1 a2 a3', { elapsedMs: 10_000 }), 'a1 (a2) (a3)');
});

test('shares take turns, and a full queue refuses a login of the largest share', async (t) => {
  t.is(await order('a1 a2 a3 a4 a5 b1', { waiting: 4 }), '(a2) a1 a3 b1 a4 a5');
});
