import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import test from 'ava';

const heap = new URL('../../../src/net/memory/heap.js', import.meta.url).href;

/** Retains millions of objects from one literal, and then counts the new ones that start in the old generation. */
const program = `
  import { disablePretenuring } from '${heap}';
  disablePretenuring();
  const kept = [];
  const create = (index) => ({ index });
  for (let index = 0; index < 3e6; index++) kept.push(create(index));
  let old = 0;
  for (let index = 0; index < 1000; index++) if (!%InYoungGeneration(create(index))) old++;
  console.log(old);
`;

test('new objects start in the young generation, even if earlier ones from the same code lived long', async (t) => {
  const flags = ['--allow-natives-syntax', '--max-semi-space-size=4', '--input-type=module'];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...flags, '--eval', program]);
  t.deepEqual([stdout.trim(), stderr], ['0', '']);
});
