import test from 'ava';
import { defaultBudgetBytes, MemoryBudget, smallBytes } from '../../src/net/memory/budget.ts';
import { Upload, uploadLimits, Uploads } from '../../src/net/memory/uploads.ts';

const MiB = 1 << 20;
const chunkBytes = 64 << 10;

class Sender {
  readonly upload: Upload;
  readonly #uploads: Uploads;
  readonly #size: number;
  sent = 0;
  refusal = '';
  isHeldBack = false;

  constructor(uploads: Uploads, size: number, concurrentUploads = 1) {
    this.#uploads = uploads;
    this.#size = size;
    this.upload = new Upload({
      readAheadBytes: chunkBytes,
      concurrentUploads,
      isHeldBack: () => this.isHeldBack,
      proceed: () => undefined,
      refuse: ({ message }) => void (this.refusal = message),
    });
    this.send();
  }

  get isDone(): boolean {
    return this.sent === this.#size;
  }

  /** Sends one chunk, if the server reads. */
  send(): void {
    if (this.upload.isPaused) return;
    const bytes = Math.min(chunkBytes, this.#size / 2, this.#size - this.sent);
    this.sent += bytes;
    this.#uploads.update(this.upload, this.sent % this.#size, this.#size, bytes);
  }
}

function crowd(length: number, delayMs = 0): { budget: MemoryBudget; uploads: Uploads; senders: Sender[] } {
  const budget = new MemoryBudget(64 * MiB);
  const uploads = new Uploads(budget, { onRead: () => undefined, delayMs });
  return { budget, uploads, senders: Array.from({ length }, () => new Sender(uploads, 4 * MiB)) };
}

test('the default budget follows the memory limit', (t) => {
  t.deepEqual(
    [128, 1024, 2048, 65_536].map((size) => defaultBudgetBytes(size * MiB) / MiB),
    [64, 256, 512, 512],
  );
});

test('a use can borrow up to half of the budget, and always keeps its share', (t) => {
  const budget = new MemoryBudget(800);
  t.true(budget.tryAdd('deliveries', 400));
  t.false(budget.tryAdd('deliveries', 1));
  t.true(budget.tryAdd('sends', 400));
  t.is(budget.limitOf('transactions'), 100);
});

test('S46: uploads of many times the budget all finish within it', (t) => {
  const { budget, uploads, senders } = crowd(200);
  senders.push(new Sender(uploads, 32 * MiB));
  let peak = 0;
  for (let round = 0; round < 5000; round += 1) {
    for (const sender of senders) sender.send();
    uploads.tick(1000);
    peak = Math.max(
      peak,
      senders.reduce((sum, { upload }) => sum + upload.bufferedBytes, 0),
    );
  }
  t.true(senders.every((sender) => sender.isDone));
  t.true(peak <= budget.limitBytes);
  t.is(budget.used.uploads + budget.used.sends, 0);
});

test('a full queue refuses large uploads, and smaller requests do not wait', (t) => {
  const { budget, uploads, senders } = crowd(1000);
  t.regex(senders.at(-1)?.refusal ?? '', /too many large requests/);
  t.true(budget.used.uploads + budget.used.sends <= budget.limitBytes);
  t.is(new Sender(uploads, smallBytes).upload.state, 'unreserved');
  t.is(new Sender(uploads, MiB).upload.state, 'reserved');
});

test('S46: a stalled upload loses its reservation, unless the server has paused it', (t) => {
  const { uploads, senders } = crowd(200);
  const [stalled, slow, paused] = senders.filter(({ upload }) => upload.state === 'reserved');
  if (paused !== undefined) paused.isHeldBack = true;
  const latest = new Sender(uploads, 4 * MiB);
  for (let ms = 0; ms < uploadLimits.stallMs + 2000; ms += 1000) {
    slow?.send();
    uploads.tick(1000);
  }
  t.regex(stalled?.refusal ?? '', /too slowly/);
  for (const sender of [slow, paused, latest]) t.is(sender?.upload.state, 'reserved');
});

test('an upload does not stall while the read limiter delays it', (t) => {
  const { uploads, senders } = crowd(200, 10_000);
  const delayed = senders.find(({ upload }) => upload.state === 'reserved');
  uploads.tick(uploadLimits.stallMs + 10_000);
  t.is(delayed?.upload.state, 'reserved');
  uploads.tick(1);
  t.regex(delayed?.refusal ?? '', /too slowly/);
});

test('the last place in the queue admits an upload that holds more memory than the others', (t) => {
  const { uploads, senders } = crowd(1000);
  for (const { upload } of senders.filter((sender) => sender.upload.state === 'waiting').slice(-2))
    uploads.close(upload);
  const source = { readAheadBytes: MiB, proceed: () => undefined, refuse: () => undefined };
  const both = [new Upload(source), new Upload(source)];
  for (const upload of both) uploads.update(upload, chunkBytes, 4 * MiB, chunkBytes);
  t.deepEqual(
    both.map(({ state }) => state),
    ['waiting', 'closed'],
  );
});

test('uploads that share a connection have more time to progress, up to a minute', (t) => {
  const { budget, uploads } = crowd(0);
  budget.add('sends', 28 * MiB);
  const [first] = [new Sender(uploads, 4 * MiB, 100), new Sender(uploads, 4 * MiB, 100)];
  uploads.tick(60_000);
  t.is(first.upload.state, 'reserved');
  uploads.tick(1);
  t.regex(first.refusal, /too slowly/);
});

test('an upload waits for sends in flight, and may then stall while no other upload waits', (t) => {
  const { budget, uploads } = crowd(0);
  budget.add('sends', 32 * MiB);
  const { upload } = new Sender(uploads, 4 * MiB);
  uploads.tick(60_000);
  t.is(upload.state, 'waiting');
  budget.add('sends', -32 * MiB);
  uploads.tick(60_000);
  t.is(upload.state, 'reserved');
});

test('large uploads finish one at a time while many sends are in flight', (t) => {
  const { budget, uploads, senders } = crowd(200);
  const reserved = senders.filter(({ upload }) => upload.state === 'reserved');
  const doneAfter = (elapsedMs: number): number => {
    uploads.tick(elapsedMs);
    for (const sender of reserved) while (!sender.isDone && !sender.upload.isPaused) sender.send();
    return reserved.filter((sender) => sender.isDone).length;
  };
  budget.add('sends', 32 * MiB);
  t.deepEqual([0, 500, 500, 60_000].map(doneAfter), [0, 0, 1, 2]);
  budget.add('sends', -32 * MiB);
  t.is(doneAfter(0), reserved.length);
});

test('a burst of fast senders is throttled, although their uploads hold little memory', (t) => {
  const { budget, uploads } = crowd(0);
  budget.add('sends', 20 * MiB);
  const sender = new Sender(uploads, 2 * MiB);
  while (!sender.isDone && !sender.upload.isPaused) sender.send();
  t.false(sender.isDone);
});
