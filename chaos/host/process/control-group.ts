import { mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { HostError } from '../exec.ts';
import { workersOf } from './workers.ts';

const controllers = ['cpu', 'blkio', 'memory'] as const;

export type Controller = (typeof controllers)[number];

export type GroupScope = 'process and workers' | 'process' | 'main thread';

interface GroupOptions {
  readonly controller: Controller;
  readonly name: string;
  readonly scope?: GroupScope;
}

/** Returns the mount point of a cgroup v1 controller, or undefined if it is not mounted. */
async function controllerFolder(controller: Controller): Promise<string | undefined> {
  const mounts = (await readFile('/proc/self/mounts', 'utf8')).split('\n').map((line) => line.split(' '));
  return mounts.find(
    ([, , type, options = '']) => type === 'cgroup' && options.split(',').includes(controller),
  )?.[1];
}

/** A control group for one process, which exists for the duration of a fault. */
export class ControlGroup {
  readonly #root: string;
  readonly #folder: string;

  private constructor(root: string, name: string) {
    this.#root = root;
    this.#folder = join(root, name);
  }

  /** @throws HostError if the controller is not mounted */
  static async create(controller: Controller, name: string): Promise<ControlGroup> {
    const root = await controllerFolder(controller);
    if (root === undefined) throw new HostError(`the cgroup v1 controller ${controller} is not mounted`);
    const group = new ControlGroup(root, name);
    await mkdir(group.#folder, { recursive: true });
    return group;
  }

  /**
   * Creates a group with these limits and moves the scope's threads into it.
   * @throws HostError if a limit cannot be set, in which case the group is removed
   */
  static async around(
    pid: number,
    { controller, name, scope = 'process' }: GroupOptions,
    limits: Readonly<Record<string, string | number>>,
  ): Promise<ControlGroup> {
    const group = await ControlGroup.create(controller, name);
    try {
      for (const [key, value] of Object.entries(limits)) await group.set(key, String(value));
      await group.set(scope === 'main thread' ? 'tasks' : 'cgroup.procs', String(pid));
      if (scope === 'process and workers')
        for (const worker of workersOf(pid)) await group.set('cgroup.procs', String(worker)).catch(ended);
    } catch (error) {
      await group.remove();
      throw error;
    }
    return group;
  }

  async read(key: string): Promise<string> {
    return readFile(join(this.#folder, key), 'utf8');
  }

  /** A command prefix that runs a program in this group. */
  get launch(): readonly string[] {
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(this.#folder, 'cgroup.procs')];
  }

  /** Moves the processes to the root group and removes this group. */
  async remove(): Promise<void> {
    await this.#moveMembers();
    // A broker may have started a worker before it was moved.
    await this.#moveMembers();
    await removeGroup(this.#folder);
  }

  async set(key: string, value: string): Promise<void> {
    await writeFile(join(this.#folder, key), value);
  }

  async #moveMembers(): Promise<void> {
    const members = (await this.read('cgroup.procs')).split('\n').filter((line) => line !== '');
    for (const pid of members) await writeFile(join(this.#root, 'cgroup.procs'), pid).catch(ended);
  }
}

/** Retries while the group is busy, because an exiting process remains a member until it is gone. */
async function removeGroup(folder: string): Promise<void> {
  for (let triesLeft = 50; ; triesLeft--) {
    try {
      await rmdir(folder);
      return;
    } catch (error) {
      if (triesLeft === 0 || !(error instanceof Error && 'code' in error && error.code === 'EBUSY'))
        throw error;
      await delay(100);
    }
  }
}

function ended(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ESRCH') throw error;
}

/** Removes the groups that a killed run left behind. They must not contain any processes. */
export async function removeControlGroups(namePrefix: string): Promise<void> {
  for (const controller of controllers) {
    const root = await controllerFolder(controller);
    if (root === undefined) continue;
    const own = (await readdir(root)).filter((name) => name.startsWith(namePrefix));
    for (const name of own) await removeGroup(join(root, name));
  }
}
