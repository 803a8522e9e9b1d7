import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const releases = join(root, '.build', 'releases');
/** Its clients, brokers and data directories work with every later release. */
const firstRelease = 'a9ee975';
const buildOptions = {
  extends: './tsconfig.json',
  compilerOptions: { noCheck: true, composite: false, declaration: false, sourceMap: false },
  include: ['src'],
};

/** Whether the clone's history includes the release. */
export function hasRelease(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status === 0;
}

export function hasFirstRelease(): boolean {
  return hasRelease(firstRelease);
}

export function buildFirstRelease(): string {
  return buildRelease(firstRelease);
}

/** Builds a release from the history of the repository, with today's packages, unless it is already built. Returns its main file. */
export function buildRelease(commit: string): string {
  const built = join(releases, commit);
  const program = join(built, 'dist', 'src', 'cli', 'main.js');
  if (existsSync(program)) return program;
  mkdirSync(releases, { recursive: true });
  const dir = mkdtempSync(`${built}-`);
  try {
    compile(commit, dir);
    renameSync(dir, built);
  } catch (error) {
    rmSync(dir, { recursive: true });
    // Another test file may have finished the same build first.
    if (!existsSync(program)) throw error;
  }
  return program;
}

function compile(commit: string, dir: string): void {
  const sources = ['src', 'proto', 'package.json', 'tsconfig.json'];
  const archive = join(dir, 'sources.tar');
  execFileSync('git', ['archive', '-o', archive, commit, ...sources], { cwd: root });
  execFileSync('tar', ['-xf', archive], { cwd: dir });
  writeFileSync(join(dir, 'build.json'), JSON.stringify(buildOptions));
  execFileSync(join(root, 'node_modules', '.bin', 'tsc'), ['-p', 'build.json'], { cwd: dir });
}
