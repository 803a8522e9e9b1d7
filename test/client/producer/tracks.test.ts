import test from 'ava';
import { RunRandom } from '../../../chaos/history/random.ts';
import type { Frame } from '../../../src/client/producer/frame.ts';
import { BatchQueue } from '../../../src/client/producer/batch-queue.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import { seed } from '../../support/seed.ts';
import { queueOptions } from './queue-options.ts';

const placements = [
  [0, 2, 1, 2],
  [0, 1, 1, 1, 2, 2],
  [1, 3, 0, 5],
];
const messageGroups = ['a', 'b', 'c', 'd', 'e', 'f'];

test('message groups keep their order for any response order and any reported owners', async (t) => {
  t.log(`seed ${seed}`);
  const random = new RunRandom(seed);
  const [sent, stored]: [string[], string[]] = [[], []];
  const inFlight: { frame: Frame; store: () => void; refuse: (error: Error) => void }[] = [];
  let owners: readonly number[] | undefined;
  let maxInFlight = 0;
  const batchQueue = new BatchQueue({
    ...queueOptions('FIFO'),
    owners: () => owners,
    send: (frame) =>
      new Promise((resolve, reject) => {
        inFlight.push({ frame, store: () => resolve({ queueIds: [], queueOffsets: [] }), refuse: reject });
        maxInFlight = Math.max(maxInFlight, inFlight.length);
      }),
    wake: () => batchQueue.flush(),
  });
  const callback = {
    stored: ({ content }: Frame, index: number) => void stored.push(content.messageId(index)),
    failed: () => t.fail(),
  };
  const message = (messageGroup = random.pick(messageGroups)) => {
    const id = `${messageGroup}${sent.length}`;
    sent.push(id);
    return { topic: 't', id, messageGroup, body: 'x', bornMs: Date.now() };
  };
  const respond = async (): Promise<void> => {
    for (const { frame, store, refuse } of inFlight.splice(random.below(inFlight.length || 1), 1))
      if (frame.count > 1 && !frame.isWhole && random.chance(20))
        refuse(new FlotillaError('LIMIT_EXCEEDED', 'halve it'));
      else store();
    await new Promise(setImmediate);
  };
  for (let step = 0; step < 3000; step++) {
    const roll = random.below(100);
    if (roll < 3) owners = random.pick(placements);
    else if (roll < 8) batchQueue.putWhole([message(), message()], callback, 600_000);
    else if (roll < 65) batchQueue.put(message(), callback, 600_000);
    else await respond();
  }
  while (inFlight.length > 0) await respond();
  const byGroup = (ids: readonly string[]): string[] =>
    messageGroups.map((name) => ids.filter((id) => id.startsWith(name)).join());
  t.deepEqual(byGroup(stored), byGroup(sent));
  t.is(maxInFlight, 3, 'one for each broker group');
});
