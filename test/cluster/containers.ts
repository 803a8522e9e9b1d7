import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import type { ChaosHost } from '../../chaos/host/chaos-host.ts';
import { nodeFlags } from '../../src/local-cluster/process.ts';
import { fastStartEnv } from '../runner/fast-start.ts';
import { tempDir } from '../support/temp-dir.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const app = '/var/lib/app';
const program = `${app}/dist/src/cli/main.js`;
const { FLOTILLA_TEST_BUNDLES: bundles } = fastStartEnv;
/** Loads the test runner's bundle of the program from the mounted checkout, which saves seconds of CPU time per process. */
const fastStart = bundles !== undefined && {
  NODE_OPTIONS: `${nodeFlags.join(' ')} --require ${app}/scripts/fast-start.cjs`,
  FLOTILLA_TEST_BUNDLES: join(app, relative(root, bundles)),
};
/** The user `nonroot` of the image. */
const user = 65_532;

/** What a manifest says of one container of the image. */
export interface Container {
  /** The node whose network the container uses. */
  readonly node: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Directories of the host to mount below /etc or /var/lib. */
  readonly mounts?: readonly { readonly source: string; readonly path: string; readonly readOnly: boolean }[];
}

/**
 * Starts containers as a runtime would, but without images: each process has the arguments and variables of its manifest, the
 * user and rights of the image, a read-only file system and a data directory of its own.
 */
export class Containers {
  readonly #t: ExecutionContext;
  readonly #host: ChaosHost;
  readonly #files: Readonly<Record<string, string>>;

  /** @param files content by path below /etc */
  constructor(t: ExecutionContext, host: ChaosHost, files: Readonly<Record<string, string>> = {}) {
    this.#t = t;
    this.#host = host;
    this.#files = files;
  }

  start(container: Container): ChildProcess {
    return this.#spawn(container, [process.execPath, program, ...container.args]);
  }

  /** Runs a command of flotilla to its end. */
  flotilla(container: Container): Promise<string> {
    return this.run(container, [process.execPath, program, ...container.args]);
  }

  /** Runs a program to completion in the container's environment. @throws with the program's output if it fails */
  async run(container: Container, command: readonly string[]): Promise<string> {
    const child = this.#spawn(container, command);
    const { stdout, stderr } = child;
    if (stdout === null || stderr === null) throw new Error('there are pipes');
    const [output, errorOutput] = await Promise.all([text(stdout), text(stderr), once(child, 'close')]);
    if (child.exitCode === 0) return output;
    throw new Error(`${command.slice(2).join(' ')} ended with ${child.exitCode}: ${output}${errorOutput}`);
  }

  #spawn({ node, env, mounts = [] }: Container, command: readonly string[]): ChildProcess {
    const dir = tempDir(this.#t);
    mkdirSync(join(dir, 'var', 'app'), { recursive: true });
    mkdirSync(join(dir, 'var', 'flotilla'));
    chownSync(join(dir, 'var', 'flotilla'), user, user);
    for (const [path, content] of Object.entries({ 'nsswitch.conf': 'hosts: files\n', ...this.#files })) {
      mkdirSync(join(dir, 'etc', path, '..'), { recursive: true });
      writeFileSync(join(dir, 'etc', path), content);
    }
    const script = [
      'mount --bind "$1/etc" /etc',
      'mount --bind "$1/var" /var/lib',
      'mount --bind "$2" /var/lib/app',
      ...mounts.map(
        ({ source, path, readOnly }) =>
          `mkdir -p ${path}; mount --bind -o ${readOnly ? 'ro' : 'rw'} '${source}' ${path}`,
      ),
      'for path in / /etc /var/lib/app; do mount -o remount,bind,ro $path; done',
      'shift 2',
      `exec setpriv --reuid ${user} --regid ${user} --clear-groups --bounding-set=-all --no-new-privs -- "$@"`,
    ].join('\n');
    const inside = ['unshare', '--mount', 'sh', '-ec', script, 'sh', dir, root, ...command];
    const [tool = '', ...args] = [...this.#host.launch(node), ...inside];
    const child = spawn(tool, args, { env: { PATH: process.env['PATH'], ...fastStart, ...env }, cwd: '/' });
    let logged = '';
    for (const output of [child.stdout, child.stderr])
      output.on('data', (chunk: Buffer) => {
        logged = (logged + chunk.toString()).slice(-2000);
      });
    this.#t.teardown(() => {
      if (!this.#t.passed) this.#t.log(command.slice(2).join(' '), logged);
      child.kill('SIGKILL');
    });
    return child;
  }
}
