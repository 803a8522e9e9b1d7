import test from 'ava';
import { Writer } from '../../src/bytes/bytes.ts';
import { readReceived, suggestsRegistration } from '../../src/client/wire/messaging-calls.ts';
import { done, refused, unknown, type Outcome } from '../../src/errors/outcome.ts';
import { failureStatus, receiveFailures } from '../../src/fronts/rocketmq5/outcomes.ts';
import { nothingFound, type BodyStatus } from '../../src/fronts/rocketmq5/status.ts';

/** Decodes a ReceiveMessage response that contains only a status. */
function received({ code, message }: BodyStatus): Outcome<unknown> {
  const status = new Writer().varint(0x08).varint(code).varint(0x12).string(message).finish();
  return readReceived([new Writer().varint(0x0a).bytes(status).finish()]);
}

test('the SDK distinguishes the three meanings of MESSAGE_NOT_FOUND in a receive response', (t) => {
  t.deepEqual(received(nothingFound), done([]));
  const noLeader = failureStatus(refused('NO_LEADER', 'an election is running'), receiveFailures);
  t.like(received(noLeader), { kind: 'refused', code: 'NO_LEADER' });
  const lost = failureStatus(unknown('the retry failed with NO_LEADER: timed out'), receiveFailures);
  t.is(received(lost).kind, 'unknown');
  t.false(suggestsRegistration(received(lost)));
  t.true(suggestsRegistration(received({ code: 50001, message: 'NullPointerException' })));
});
