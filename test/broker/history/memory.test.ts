import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import test from 'ava';
import { z } from 'zod';

const program = fileURLToPath(new URL('measure-memory.js', import.meta.url));
/** Without these flags, the heap's size depends on the timing of V8's background compiler and garbage collector. */
const flags = ['--expose-gc', '--single-threaded', '--no-flush-bytecode'];
const result = z.object({
  mebibytes: z.number(),
  busy: z.number(),
  leftOut: z.number().optional(),
  total: z.number(),
});

test('the history of 10,000 active topics and consumer groups takes less than 8 MiB', async (t) => {
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, program]);
  const { mebibytes, busy, leftOut, total } = result.parse(JSON.parse(stdout));
  t.log(`${mebibytes.toFixed(2)} MiB`);
  t.true(mebibytes > 5 && mebibytes < 8, `${mebibytes} MiB`);
  t.is(Math.round(busy), Math.round(3 ** 12 / 10), 'a busy topic is kept');
  t.is(leftOut, undefined, 'a topic that is left out is unknown, not zero');
  t.true(Math.abs(total - (500 * 3 ** 12 + 9500) / 10) < 2, 'the total includes every topic');
});
