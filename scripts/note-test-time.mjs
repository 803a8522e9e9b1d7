// ava loads this before each test file. It records the file's duration, so that `npm test` can list the slowest files.
import { appendFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const notes = process.env.FLOTILLA_TEST_TIMES;
if (notes) {
  // Subtract a start time, because the clock counts from the start of the process, not of the thread.
  // Bind the function now, because tests with a simulated clock replace it.
  const now = performance.now.bind(performance);
  const startedMs = now();
  process.on('exit', () => {
    // Load ava only now, because it uses the first import to detect whether a test file uses it.
    const { file } = createRequire(import.meta.url)('ava').meta;
    appendFileSync(notes, `${JSON.stringify({ file, ms: Math.round(now() - startedMs) })}\n`);
  });
}
