/**
 * Runs several test files in one ava thread, so that the modules under test are loaded and compiled once.
 *
 * Importing the files is not enough, because ava would start all their tests at once and apply each hook to all of them. The files
 * therefore declare their tests to a recorder, and run one after another in the order that ava would use for each file.
 */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ExecutionContext, TestFn } from 'ava';
import { recordCost } from './costs.ts';

type Body = (t: ExecutionContext) => unknown;
type Test = { readonly title: string; readonly body: Body };

class TestFile {
  readonly serial: Test[] = [];
  readonly concurrent: Test[] = [];
  readonly skipped: Test[] = [];
  readonly before: Body[] = [];
  readonly after: Body[] = [];
  readonly #path: string;
  #setUp: Promise<unknown> | undefined;
  #ended = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** Prefixes a title with the file's path and normalizes its white space, as ava does. */
  titleOf(title: string): string {
    return [
      ...this.#path.replaceAll(/^test\/|\.test\.ts$/g, '').split('/'),
      title.trim().replaceAll(/\s+/g, ' '),
    ].join(' › ');
  }

  /** Runs the `before` hooks if this is the file's first test. */
  async startTest(t: ExecutionContext): Promise<void> {
    await (this.#setUp ??= Promise.all(this.before.map(async (hook) => hook(t))));
  }

  /** Runs the `after.always` hooks if this was the file's last test. */
  async endTest(t: ExecutionContext): Promise<void> {
    if (++this.#ended < this.serial.length + this.concurrent.length) return;
    await Promise.all(this.after.map(async (hook) => hook(t)));
    recordCost(this.#path);
  }
}

/** Returns the part of ava's API that files in a shared thread may use. */
function recorder(current: () => TestFile): unknown {
  const declare = (kind: 'serial' | 'concurrent' | 'skipped') => (title: string, body: Body) =>
    current()[kind].push({ title: current().titleOf(title), body });
  const skip = declare('skipped');
  return Object.assign(declare('concurrent'), {
    meta: avaState().runnerChain.meta,
    skip,
    serial: Object.assign(declare('serial'), { skip }),
    before: (hook: Body) => current().before.push(hook),
    after: { always: (hook: Body) => current().after.push(hook) },
  });
}

/** Returns ava's internal state. The first import of ava in this thread receives `runnerChain` as its `test` function. */
function avaState(): { runnerChain: TestFn } {
  const require: { (id: string): { refs: { runnerChain: TestFn } }; resolve(id: string): string } =
    createRequire(import.meta.url);
  return require(join(dirname(require.resolve('ava')), '../lib/worker/state.cjs')).refs;
}

async function load(paths: readonly string[]): Promise<readonly TestFile[]> {
  const files: TestFile[] = [];
  let current: TestFile;
  Object.assign(avaState(), { runnerChain: recorder(() => current) });
  for (const path of paths) {
    files.push((current = new TestFile(path)));
    await import(pathToFileURL(join('dist', path.replace(/\.ts$/, '.js'))).href);
    if (current.serial.length + current.concurrent.length + current.skipped.length === 0)
      throw new Error(`${path} declares no test`);
  }
  return files;
}

interface Turn {
  readonly file: TestFile;
  /** Resolves when the tests that precede this one have ended. */
  readonly ready: Promise<unknown>;
  readonly end: () => void;
}

/** @param paths the test files, relative to the working directory */
export async function runInTurn(paths: readonly string[]): Promise<void> {
  const test = avaState().runnerChain;
  const turns = new Map<string, Turn>();
  let previous: Promise<unknown> = Promise.resolve();
  for (const file of await load(paths)) {
    for (const { title } of file.skipped) test.skip(title, () => undefined); // The file has skipped it.
    for (const together of [...file.serial.map((one) => [one]), file.concurrent]) {
      const ready = previous;
      const ends = together.map(({ title, body }) => {
        test(title, async (t) => void (await body(t)));
        return new Promise<void>((end) => turns.set(title, { file, ready, end }));
      });
      previous = Promise.all([ready, ...ends]);
    }
  }
  // The title of a hook is its name, "for" and the title of the test.
  const turnOf = (t: ExecutionContext): Turn =>
    turns.get(t.title.replace(/^\w+ for /, '')) ?? t.fail(`no test belongs to the hook "${t.title}"`);
  test.beforeEach('setup', async (t) => {
    const { file, ready } = turnOf(t);
    await ready;
    await file.startTest(t);
  });
  test.afterEach.always('cleanup', async (t) => {
    const { file, end } = turnOf(t);
    await file.endTest(t).finally(end);
  });
}
