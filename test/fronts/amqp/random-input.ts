import type { ExecutionContext } from 'ava';
import { SeededRandom } from '../../raft/core/random.ts';
import { seed } from '../../support/seed.ts';

export function seeded(t: ExecutionContext): SeededRandom {
  t.log(`seed ${seed}`);
  return new SeededRandom(seed);
}

const edgeBytes = [0, 1, 0x40, 0x41, 0x42, 0x45, 0x7f, 0xa1, 0xc0, 0xd1, 0xe0, 0xf0, 0xff];

/** Returns a copy with up to three bytes changed, and sometimes with a part removed. */
export function mutate(random: SeededRandom, original: Buffer): Buffer {
  const bytes = Buffer.from(original);
  for (let left = random.below(3); left >= 0; left--)
    bytes[random.below(bytes.length)] = edgeBytes[random.below(2 * edgeBytes.length)] ?? random.below(256);
  const cut = random.below(bytes.length);
  return random.chance(0.1)
    ? Buffer.concat([bytes.subarray(0, cut), bytes.subarray(cut + random.below(9))])
    : bytes;
}
