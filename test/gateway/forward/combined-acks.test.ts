import test from 'ava';
import { done, refused, unknown, type Outcome } from '../../../src/errors/outcome.ts';
import { ForwardLink } from '../../../src/gateway/forward/link.ts';
import { defaultForwardLimits } from '../../../src/gateway/forward/service-deps.ts';
import { ForwardSession } from '../../../src/gateway/forward/session.ts';
import type { Channel, OpenedEvents } from '../../../src/gateway/forward/streams.ts';
import { ack, changeInvisible } from '../../../src/gateway/operations/receive.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { nextTurn, systemClock as clock } from '../../../src/runtime/clock.ts';
import type { AckRequest, AckResult, Reply } from '../../../src/store/api.ts';
import { formatHandle } from '../../../src/store/consumers/handle.ts';
import { FakeLeader } from './fake-leader.ts';

const ignore = (): void => undefined;
const keys = { group: 'c', topic: 't' };

function handleAt(offset: number, queueId = 0, generation = 1): string {
  return formatHandle({ brokerGroup: 'g0', queueId, offset, generation, deadlineMs: 1 });
}

class HoldingLeader extends FakeLeader {
  readonly acks: { request: AckRequest; reply: Reply<AckResult>; changesBefore: number }[] = [];

  override ack(request: AckRequest, reply: Reply<AckResult>): void {
    this.acks.push({ request, reply, changesBefore: this.changes.length });
  }
}

/** A link that is connected to a leader in memory. */
class Scene {
  readonly leader = new HoldingLeader();
  readonly link: ForwardLink;
  /** The outcome of each acknowledgement, in the order of the calls. */
  readonly outcomes: (Outcome<unknown> | undefined)[] = [];
  events: OpenedEvents | undefined;

  constructor() {
    const channel: Channel = {
      open: (events) => {
        this.events = events;
        const write = (frame: Buffer): boolean => {
          events.frame(frame);
          return true;
        };
        const session = new ForwardSession(
          { write, pause: ignore, resume: ignore, refuse: ignore },
          {
            clock,
            groupName: 'g0',
            localLeader: () => this.leader,
            leaderHint: () => ({ leader: 'a', term: 1 }),
            limits: defaultForwardLimits,
            stats: { streams: 0, requests: 0, overloaded: 0, malformed: 0 },
          },
        );
        queueMicrotask(() => events.opened(dataFormats.newest));
        return {
          write(frame) {
            session.frame(frame);
            return true;
          },
          cancel: () => session.ended(),
        };
      },
      close: ignore,
    };
    this.link = new ForwardLink(channel, { group: 'g0', limits: defaultForwardLimits, clock });
  }

  ack(handle: string, names = keys): number {
    const index = this.outcomes.push(undefined) - 1;
    return this.link.request(ack, { ...names, entries: [{ handle, messageId: '' }] }, (outcome) => {
      this.outcomes[index] = outcome;
    });
  }

  /** Returns the receipt handles and run lengths of each request that the leader has after the link's next flush. */
  async forwarded(): Promise<(string | number)[][]> {
    await Promise.resolve();
    await nextTurn(clock);
    return this.leader.acks.map(({ request }) =>
      request.entries.flatMap(({ handle, count = 1 }) => [handle, count]),
    );
  }

  respond(outcome: Outcome<AckResult>): Promise<void> {
    this.leader.acks[0]?.reply(outcome);
    return nextTurn(clock);
  }

  [Symbol.dispose](): void {
    this.link.close();
  }
}

const [ok, invalid] = [done(['ok']), done(['invalid'])];

test("one turn's acknowledgements travel as runs in one request, and each gets its own result", async (t) => {
  using scene = new Scene();
  const handles = [handleAt(2), 'malformed', handleAt(3, 1), handleAt(0), handleAt(3, 0, 2), handleAt(1)];
  for (const handle of [...handles, handleAt(3, 1)]) scene.ack(handle);
  t.deepEqual(await scene.forwarded(), [
    [handleAt(0), 3, handleAt(3, 0, 2), 1, handleAt(3, 1), 1, handleAt(3, 1), 1],
  ]);
  await scene.respond(done(['ok', 'ok', 'invalid', 'invalid', 'ok', 'ok']));
  t.deepEqual(scene.outcomes, [invalid, invalid, ok, ok, invalid, ok, ok]);
  t.is(scene.link.pending, 0);
});

test('other consumer groups, other topics and oversized receipt handles get separate requests', async (t) => {
  using scene = new Scene();
  const long = 'x'.repeat(1000);
  scene.ack(handleAt(0));
  scene.ack(handleAt(1), { ...keys, group: 'd' });
  scene.ack(handleAt(2), { ...keys, topic: 'u' });
  scene.ack(long);
  t.deepEqual(
    await scene.forwarded(),
    [handleAt(0), handleAt(1), handleAt(2), long].map((handle) => [handle, 1]),
  );
});

test('a request combines at most 1,024 acknowledgements, and those of a later turn start a new one', async (t) => {
  using scene = new Scene();
  for (let offset = 0; offset < 1026; offset++) scene.ack(handleAt(offset));
  await scene.forwarded();
  scene.ack(handleAt(1026));
  t.deepEqual(await scene.forwarded(), [
    [handleAt(0), 1024],
    [handleAt(1024), 2],
    [handleAt(1026), 1],
  ]);
});

test('acknowledgements keep their order relative to a change of a lease', async (t) => {
  using scene = new Scene();
  scene.ack(handleAt(0));
  scene.ack(handleAt(1));
  const change = { ...keys, handle: handleAt(2), invisibleMs: 0, operationId: '' };
  scene.link.request(changeInvisible, change, ignore);
  scene.ack(handleAt(2));
  await scene.forwarded();
  t.deepEqual(
    scene.leader.acks.map(({ changesBefore }) => changesBefore),
    [0, 1],
  );
});

test('a caller that gives up, before or after the request is sent, affects no other', async (t) => {
  using scene = new Scene();
  const [early = 0, late = 0] = [0, 1, 2].map((offset) => scene.ack(handleAt(offset)));
  t.true(scene.link.withdraw(early));
  t.deepEqual(await scene.forwarded(), [[handleAt(1), 2]]);
  t.false(scene.link.withdraw(late));
  await scene.respond(done(['invalid', 'ok']));
  t.deepEqual(scene.outcomes, [undefined, undefined, ok]);
  t.is(scene.link.pending, 0);
});

test('every caller gets the refusal of a combined request', async (t) => {
  using scene = new Scene();
  const refusal = refused('NOT_LEADER', 'resigned');
  for (const offset of [0, 1]) scene.ack(handleAt(offset));
  await scene.forwarded();
  await scene.respond(refusal);
  t.deepEqual(scene.outcomes, [refusal, refusal]);
});

test('a broken stream leaves the sent acknowledgements unknown, and refuses the queued ones', async (t) => {
  using scene = new Scene();
  for (const offset of [0, 1]) scene.ack(handleAt(offset));
  await scene.forwarded();
  scene.ack(handleAt(2));
  scene.events?.ended('reset');
  t.deepEqual(scene.outcomes, [unknown('reset'), unknown('reset'), refused('UNREACHABLE', 'reset')]);
  scene.ack(handleAt(2));
  t.deepEqual((await scene.forwarded()).at(-1), [handleAt(2), 1]);
});
