// ava loads this into each thread. It records the duration of a test file that has the thread to itself.
import { createRequire } from 'node:module';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { recordDuration } from '../dist/test/runner/durations.js';

// Subtract a start time, because the clock counts from the start of the process, not of the thread.
// Bind the function now, because tests with a simulated clock replace it.
const now = performance.now.bind(performance);
const startedMs = now();
process.on('exit', () => {
  // Load ava only now, because it uses the first import to detect whether a test file uses it.
  const { file } = createRequire(import.meta.url)('ava').meta;
  if (file.endsWith('.test.ts')) recordDuration(relative('.', fileURLToPath(file)), now() - startedMs);
});
