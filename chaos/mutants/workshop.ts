import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { mutate, type Mutant } from './mutant.ts';

/** The repository root. This file runs from dist/chaos/mutants. */
export const root: string = fileURLToPath(new URL('../../../', import.meta.url));

const copied = [
  'src',
  'web',
  'chaos',
  'test',
  'bench',
  'docs',
  'proto',
  'scripts',
  'package.json',
  'tsconfig.json',
];

/** A directory in which mutants are built and tested. */
export interface Workshop {
  readonly dir: string;
  /**
   * Applies the mutant and builds the sources.
   * @throws Error if the mutant does not apply or does not compile
   */
  plant(mutant: Mutant): Promise<void>;
  /** Reverts the mutant. The next `plant` rebuilds the file. */
  restore(mutant: Mutant): void;
}

/** A copy of the sources in a temporary directory, so that the repository itself is never modified. */
export class ScratchCopy implements Workshop, Disposable {
  readonly dir: string = mkdtempSync(join(tmpdir(), 'flotilla-mutants-'));

  /** The reverted files whose build is still mutated. */
  readonly #stale = new Set<string>();

  constructor() {
    for (const name of copied) cpSync(join(root, name), join(this.dir, name), { recursive: true });
    symlinkSync(join(root, 'node_modules'), join(this.dir, 'node_modules'));
  }

  async plant(mutant: Mutant): Promise<void> {
    writeFileSync(join(this.dir, mutant.file), mutate(mutant, readFileSync(join(root, mutant.file), 'utf8')));
    // Compiling only the changed files and their imports is several times faster than an incremental build of the project.
    const project = {
      extends: './tsconfig.json',
      compilerOptions: { composite: false, declaration: false, skipLibCheck: true },
      include: [mutant.file, ...this.#stale],
    };
    writeFileSync(join(this.dir, 'mutant.json'), JSON.stringify(project));
    await this.build(['-p', 'mutant.json']);
    this.#stale.clear();
  }

  restore({ file }: Mutant): void {
    cpSync(join(root, file), join(this.dir, file));
    this.#stale.add(file);
  }

  /** @throws Error with the compiler's output */
  async build(args: readonly string[] = ['-b']): Promise<void> {
    const tsc = join(this.dir, 'node_modules', 'typescript', 'bin', 'tsc');
    try {
      await promisify(execFile)(process.execPath, [tsc, ...args], { cwd: this.dir });
    } catch (error) {
      const compilerOutput =
        error instanceof Error && 'stdout' in error ? String(error.stdout).trim() : String(error);
      throw new Error(`does not compile: ${compilerOutput}`, { cause: error });
    }
  }

  [Symbol.dispose](): void {
    rmSync(this.dir, { recursive: true, force: true });
  }
}
