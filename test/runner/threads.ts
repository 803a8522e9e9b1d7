/** Decides which test files share a thread, and generates the entry files that ava runs in their place. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** A test file gets its own thread if it, or a test helper that it imports, matches one of these. */
const needsOwnThread = [
  // It uses a part of ava's API that shared-thread.ts does not provide.
  /\btest(\.serial)?\.(beforeEach|afterEach|after\(|macro|failing|only|todo)|\btest\.serial\.(before|after)|\bt\.(context|title|snapshot)\b/,
  // It starts a server while it is loaded, which would run during the tests of other files.
  /^(const .* = )?await /m,
  // It reads the clock while it is loaded, which can be minutes before its turn.
  /^const \w+ = [^>\n]*\.now\(\)/m,
  // It changes globals permanently.
  /Object\.assign\((globalThis|\w+\.prototype)|process\.env\[.*\] = |^process\.on\(|\.register\(\)|^suite\.transport = /m,
  // It expects a warning that the SDK emits only once per thread.
  /\bawait warningsOf\(/,
  // It inspects the resources or modules of its thread.
  /\b(memoryUsage|memoryBudget|getActiveResourcesInfo|node:inspector)\b/,
];

/** Returns whether a test file, or any test helper that it imports, matches one of the patterns. */
export function uses(root: string, file: string, patterns: readonly RegExp[]): boolean {
  const paths = new Set([file]);
  for (const path of paths) {
    const text = readFileSync(join(root, path), 'utf8');
    if (patterns.some((pattern) => pattern.test(text))) return true;
    for (const [, specifier = ''] of text.matchAll(/^(?:import (?!type )|export |\}).*'(\.[^']+\.ts)';$/gm)) {
      const imported = join(dirname(path), specifier);
      if (imported.startsWith('test/')) paths.add(imported);
    }
  }
  return false;
}

/**
 * Writes entry files that each run several of the files in one thread, in their given order.
 * @param folder where to write the entry files, relative to `root`
 * @param filesPerThread a limit, so that the threads of a stage end at about the same time
 * @returns the arguments for ava: the entry files, and the files that need their own thread
 */
export function shareThreads(
  root: string,
  files: readonly string[],
  folder: string,
  filesPerThread = 24,
): readonly string[] {
  const alone = files.filter((file) => uses(root, file, needsOwnThread));
  const sharing = files.filter((file) => !alone.includes(file));
  const entries: string[] = [];
  mkdirSync(join(root, folder), { recursive: true });
  while (sharing.length > 0) {
    const entry = join(folder, `thread-${entries.length}.mjs`);
    const lines = [
      `import { runInTurn } from ${JSON.stringify(new URL('shared-thread.js', import.meta.url))};`,
      `await runInTurn(${JSON.stringify(sharing.splice(0, filesPerThread))});`,
    ];
    writeFileSync(join(root, entry), lines.join('\n'));
    entries.push(entry);
  }
  return [...entries, ...alone];
}

/** Removes the name of an entry file from the test title in a line of ava's output. */
export function withoutEntryName(line: string): string {
  return line.replace(/(?:\S+ \S*›\S* )*thread-\d+ \S*›\S* |\btest \S*›\S* /, '');
}
