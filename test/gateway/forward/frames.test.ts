import test from 'ava';
import { refused, refusedAtLimit } from '../../../src/errors/outcome.ts';
import { FramePacker, packOutcome, readEntries, readOutcome } from '../../../src/gateway/forward/frames.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';

test('a forwarded refusal keeps the key of its limit, which older gateways skip', (t) => {
  const hint = { leader: 'broker-0', term: 3 };
  const replies = [refusedAtLimit('limits.retries', 'OVERLOADED', 'full'), refused('OVERLOADED', 'full')].map(
    (outcome) => ({ outcome, hint }),
  );
  const packer = new FramePacker('g0');
  for (const [id, reply] of replies.entries()) packOutcome(packer, id, { operation: receive, ...reply });
  const frame = packer.take() ?? Buffer.alloc(0);
  t.plan(4);
  readEntries(
    frame,
    (group, entry) => void t.deepEqual(readOutcome(entry, receive, group), replies[entry.id]),
  );
  readEntries(frame, (_group, { body }) => {
    t.deepEqual(
      [body.string(), body.string(), body.string(), body.u64()],
      ['OVERLOADED', 'full', 'broker-0', 3],
    );
  });
});
