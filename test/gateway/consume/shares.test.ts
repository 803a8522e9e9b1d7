import { setImmediate } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { done, type Outcome } from '../../../src/errors/outcome.ts';
import type { CallLimits } from '../../../src/gateway/call-limits.ts';
import { busyMs, crowdedCalls, Feed, type FeedHost } from '../../../src/gateway/receive/feed.ts';
import type { ClusterView } from '../../../src/model/cluster.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { memoryBudget } from '../../../src/net/memory/budget.ts';
import type { Resume } from '../../../src/proto/consume/requests.ts';
import type { Delivery, ReceiveRequest } from '../../../src/store/api.ts';
import { message, receiveRequest } from '../../store/support.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const mebibyte = 1024 * 1024;

/** Responds to the first receive call with one message, and leaves all later calls waiting. */
class WaitingBackend extends FakeBackend {
  readonly requests: ReceiveRequest[] = [];
  format: number = dataFormats.newest;

  override get view(): ClusterView {
    const { groups, ...view } = super.view;
    return { ...view, groups: groups.map((group) => ({ ...group, format: this.format })) };
  }

  override receive(request: ReceiveRequest, { signal }: CallLimits): Promise<Outcome<readonly Delivery[]>> {
    if (this.requests.push(request) > 1)
      return new Promise((resolve) => signal.addEventListener('abort', () => resolve(done([]))));
    return Promise.resolve(done([{ record: message({ id: 'a' }), attempt: 1, handle: 'h', invisibleMs: 1 }]));
  }
}

/** Grants credit to a new stream, and returns the stream's receive calls in order. */
async function receivesFor(
  t: ExecutionContext,
  messages: number,
  resume?: Resume,
  {
    format = dataFormats.newest,
    gapMs = 0,
    ...host
  }: Partial<FeedHost & Record<'format' | 'gapMs', number>> = {},
) {
  const clock = new FakeClock();
  const backend = new WaitingBackend([], clock);
  backend.format = format;
  const { group, topic, filter, clientId } = receiveRequest();
  const feed = new Feed(
    backend,
    { group, topic, filter, clientId, leaseMs: 60_000, resume },
    {
      authorize: () => undefined,
      isFull: () => false,
      deliver: () => 0,
      failed: (failure) => t.fail(failure.message),
      threw: (error) => t.fail(String(error)),
      ...host,
    },
  );
  t.teardown(async () => {
    await new Promise<void>((resolve) => feed.close(resolve));
    await setImmediate();
  });
  clock.advance(gapMs);
  feed.grant({ messages, bytes: 32 * mebibyte });
  await setImmediate();
  return { sizes: backend.requests.map(({ batchSize }) => batchSize), bytes: backend.requests[1]?.runBytes };
}

test('once messages arrive, a large credit is not divided among receive calls', async (t) => {
  t.like(await receivesFor(t, 2049), { sizes: [513, 2048] });
});

test('one receive call requests at most 8192 messages and 2 MiB', async (t) => {
  t.deepEqual(await receivesFor(t, 20_001), { sizes: [5001, 8192, 8192, 3616], bytes: 2 * mebibyte });
});

test('a front that forwards packs gets up to 32,768 messages, and up to 8 MiB after a large batch', async (t) => {
  const after = (bytes: number) =>
    receivesFor(t, 40_001, undefined, { takesLargeBatches: true, deliver: () => bytes });
  memoryBudget.limitBytes = 512 * mebibyte;
  t.deepEqual(await after(100), { sizes: [8192, 32_768, 7232], bytes: 2 * mebibyte });
  t.like(await after(3 * mebibyte), { bytes: 8 * mebibyte });
  memoryBudget.limitBytes = 128 * mebibyte;
  t.like(await after(3 * mebibyte), { bytes: 4 * mebibyte });
});

test('receive calls do not grow while an older release could become the leader', async (t) => {
  const host = { takesLargeBatches: true, format: dataFormats.ackRanges - 1 };
  t.like(await receivesFor(t, 20_001, undefined, host), { sizes: [5001, 8192, 8192, 3616] });
});

test('a small credit is divided among concurrent receive calls', async (t) => {
  t.like(await receivesFor(t, 2048), { sizes: [512, 512, 384, 288, 216] });
});

test('a resumed stream divides a large credit, so that it can request several lost batches', async (t) => {
  t.like(await receivesFor(t, 8000, { id: 'mine', arrived: [1] }), { sizes: [2000, 1500, 1125, 844, 1133] });
});

test.serial(
  'above crowdedCalls receive calls in the process, only a busy feed makes concurrent calls',
  async (t) => {
    const waitingCalls = async (gapMs: number): Promise<number> =>
      (await receivesFor(t, 100, undefined, { gapMs })).sizes.length - 1;
    const concurrent = await waitingCalls(busyMs + 1);
    t.true(concurrent > 1);
    for (let calls = concurrent; calls <= crowdedCalls; calls += concurrent) await waitingCalls(0);
    t.is(await waitingCalls(busyMs + 1), 1);
    t.is(await waitingCalls(busyMs), concurrent);
  },
);
