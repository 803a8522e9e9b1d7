import { randomInt } from 'node:crypto';

const given = process.env['TEST_SEED'];
if (given !== undefined && !(/^\d+$/.test(given) && Number(given) < 2 ** 31))
  throw new Error(`TEST_SEED must be an integer from 0 to ${2 ** 31 - 1}, but is "${given}"`);

/** The seed of all random test input. The test runner gives every file the same one, and `TEST_SEED` replays it. */
export const seed: number = given === undefined ? randomInt(2 ** 31) : Number(given);
