import { randomFillSync, randomUUID } from 'node:crypto';

/** A source of randomness for Raft election timeouts, disk ids and temporary file names. Do not use it for secrets. */
export interface Random {
  /** Returns a uniformly distributed unsigned 32-bit integer. */
  nextU32(): number;
  /** Returns a new version 4 UUID. */
  uuid(): string;
}

const pool = new Uint32Array(256);
let used = pool.length;

/** The real random source. */
export const systemRandom: Random = {
  nextU32() {
    if (used === pool.length) {
      randomFillSync(pool);
      used = 0;
    }
    return pool[used++] ?? 0;
  },
  uuid: () => randomUUID(),
};
