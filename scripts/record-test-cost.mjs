// ava loads this into each test process. It records the cost of a test file that has the process to itself.
import { createRequire } from 'node:module';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { recordCost } from '../dist/test/runner/costs.js';

// Each descendant adds a byte to this file (fast-start.cjs).
const list = process.env.FLOTILLA_TEST_COSTS;
if (list !== undefined) process.env.FLOTILLA_TEST_STARTS = `${list}-${process.pid}`;

process.on('exit', () => {
  // Load ava only now, because it uses the first import to detect whether a test file uses it.
  const { file } = createRequire(import.meta.url)('ava').meta;
  if (file.endsWith('.test.ts')) recordCost(relative('.', fileURLToPath(file)));
});
