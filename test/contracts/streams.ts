import test, { type ExecutionContext } from 'ava';
import type {
  AcceptedStream,
  Dial,
  OpenedEvents,
  OpenedStream,
  StreamEvents,
} from '../../src/gateway/forward/streams.ts';
import { encodeFrame } from '../../src/proto/frame.ts';

export interface StreamsUnderTest {
  readonly dial: Dial;
  /** An address at which a process accepts streams. */
  readonly address: string;
  /** An address at which no process listens. */
  readonly unusedAddress: string;
  /** Creates the listener for each stream accepted at `address`. */
  accept: (stream: AcceptedStream) => StreamEvents;
  /** Kills the accepting process. */
  kill(): void;
  readonly until: (condition: () => boolean, what: string) => Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

class Recorder implements OpenedEvents {
  readonly frames: Buffer[] = [];
  readonly observed: string[] = [];
  drains = 0;

  opened(): void {
    this.observed.push('opened');
  }
  frame(message: Buffer): void {
    this.frames.push(message);
  }
  drained(): void {
    this.drains++;
  }
  moved(): void {}
  ended(reason: string): void {
    this.observed.push(`ended: ${reason}`);
  }
}

interface Pair {
  readonly under: StreamsUnderTest;
  readonly near: OpenedStream;
  readonly far: AcceptedStream;
  readonly atNear: Recorder;
  readonly atFar: Recorder;
}

async function open(under: StreamsUnderTest): Promise<Pair> {
  const [atNear, atFar] = [new Recorder(), new Recorder()];
  let far: AcceptedStream | undefined;
  under.accept = (stream) => {
    far = stream;
    return atFar;
  };
  const near = under.dial(under.address).open(atNear);
  await under.until(() => atNear.observed.length > 0, 'the stream is open');
  if (far === undefined) throw new Error('the stream opened but was not accepted');
  return { under, near, far, atNear, atFar };
}

function frame(number: number): Buffer {
  return encodeFrame([Buffer.alloc(1 + ((number * 7919) % 3000), number % 251)]);
}

/** `deepEqual` would take seconds on this much data. */
function equal(some: readonly Buffer[], others: readonly Buffer[]): boolean {
  return some.length === others.length && some.every((bytes, i) => others[i]?.equals(bytes) === true);
}

/** Tests the stream guarantees that src/gateway/forward relies on, on a network without faults. */
export function streamsContract(name: string, make: () => Promise<StreamsUnderTest>): void {
  const check = (what: string, run: (t: ExecutionContext, under: StreamsUnderTest) => Promise<void>): void =>
    test(`${name}: ${what}`, async (t) => {
      await using under = await make();
      await run(t, under);
    });
  const opened = (what: string, run: (t: ExecutionContext, pair: Pair) => Promise<void>): void =>
    check(what, async (t, under) => run(t, await open(under)));

  frames(opened);
  ends(opened);
  check(
    'a stream to an address without a listener ends without opening',
    async (t, { dial, unusedAddress, until }) => {
      const events = new Recorder();
      dial(unusedAddress).open(events);
      t.deepEqual(events.observed, [], 'no event is reported before the stream is returned');
      await until(() => events.observed.length > 0, 'the end of the stream was reported');
      t.regex(events.observed.join(), /^ended: [^,]/);
    },
  );
}

type PairCheck = (what: string, run: (t: ExecutionContext, pair: Pair) => Promise<void>) => void;

function frames(check: PairCheck): void {
  check('frames arrive whole, once, in order, both ways', async (t, { under, near, far, atNear, atFar }) => {
    const sent = Array.from({ length: 300 }, (_, i) => frame(i)).concat(
      encodeFrame([Buffer.alloc(3_000_000, 'large')]),
    );
    for (const bytes of sent) near.write(bytes);
    for (const bytes of sent.toReversed()) far.write(bytes);
    await under.until(() => atFar.frames.length >= sent.length, 'all messages arrived at the far end');
    await under.until(() => atNear.frames.length >= sent.length, 'all messages arrived at the near end');
    t.true(equal(atFar.frames, sent));
    t.true(equal(atNear.frames, sent.toReversed()));
    t.deepEqual(atNear.observed, ['opened']);
    t.deepEqual(atFar.observed, []);
  });

  check('a reader that pauses gets nothing, and holds its writer back', async (t, pair) => {
    const { under, near, far, atNear, atFar } = pair;
    near.write(frame(0));
    await under.until(() => atFar.frames.length === 1, 'the first arrived');
    far.pause();
    let written = 1;
    while (near.write(frame(written++)));
    far.write(frame(0));
    await under.until(() => atNear.frames.length === 1, 'the other direction is free');
    t.is(atFar.frames.length, 1);
    far.resume();
    await under.until(() => atFar.frames.length === written, 'all arrived');
    await under.until(() => atNear.drains > 0, 'the writer was notified that it can resume');
    const sent = Array.from({ length: written }, (_, i) => frame(i));
    t.true(equal(atFar.frames, sent));
  });

  check('whoever accepts is held back too', async (t, { under, far, atNear, atFar }) => {
    let written = 0;
    while (far.write(frame(written++)));
    await under.until(() => atFar.drains > 0, 'the writer was notified that it can resume');
    await under.until(() => atNear.frames.length === written, 'all arrived');
    t.deepEqual(atFar.observed, []);
  });
}

function ends(check: PairCheck): void {
  check('the end that cancels gets no more events, and the other end is notified once', async (t, pair) => {
    const { under, near, far, atNear, atFar } = pair;
    near.cancel();
    far.write(frame(1));
    await under.until(() => atFar.observed.length > 0, 'the end of the stream was reported');
    far.write(frame(2));
    const other = await open(under);
    t.is(atFar.observed.length, 1);
    t.deepEqual([atNear.observed, atNear.frames], [['opened'], []]);
    t.deepEqual(other.atNear.observed, ['opened'], 'another stream opens');
  });

  check('the end that refuses gets no more events, and the other end gets the reason', async (t, pair) => {
    const { under, near, far, atNear, atFar } = pair;
    far.refuse('this makes no sense');
    near.write(frame(1));
    await under.until(() => atNear.observed.length > 1, 'the end of the stream was reported');
    t.regex(atNear.observed.join(), /^opened,ended: .*this makes no sense/);
    t.deepEqual([atFar.observed, atFar.frames], [[], []]);
  });

  check('a process that ends ends its streams, and none opens', async (t, { under, atNear }) => {
    under.kill();
    await under.until(() => atNear.observed.length > 1, 'the end of the stream was reported');
    t.is(atNear.observed.length, 2);
    const late = new Recorder();
    under.dial(under.address).open(late);
    await under.until(() => late.observed.length > 0, 'the end of the stream was reported');
    t.regex(late.observed.join(), /^ended: /);
  });
}
