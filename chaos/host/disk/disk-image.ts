import { mkdir, open, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorOutputOf, HostError, run } from '../exec.ts';

/** How long to retry an unmount, because another process on the host may briefly access the file system. */
const busyMs = 10_000;
const busyPollMs = 50;
const releaseMs = 2000;

/** One broker's ext4 file system, stored in a file and mounted through a loop device. */
export class DiskImage {
  readonly file: string;
  readonly mountPoint: string;

  constructor(file: string, mountPoint: string) {
    this.file = file;
    this.mountPoint = mountPoint;
  }

  /** Creates an empty file system in a sparse file and mounts it. */
  async create(bytes: number): Promise<void> {
    for (const folder of [dirname(this.file), this.mountPoint]) await mkdir(folder, { recursive: true });
    {
      await using image = await open(this.file, 'wx');
      await image.truncate(bytes);
    }
    // Disable background initialisation, and reserve no blocks for root, because brokers may run as root.
    await run('mkfs.ext4', ['-q', '-F', '-m', '0', '-E', 'lazy_itable_init=0', this.file]);
    await run('losetup', ['-f', this.file]);
    await this.mount();
  }

  /** Returns the loop device, or undefined if the image has none. */
  async device(): Promise<string | undefined> {
    const listed = await run('losetup', ['-j', this.file, '-O', 'NAME', '-n']);
    const name = listed.trim().split('\n')[0] ?? '';
    return name === '' ? undefined : name;
  }

  async mount(): Promise<void> {
    const device = await this.device();
    if (device === undefined) throw new HostError(`${this.file} has no loop device`);
    // As on Debian's own disks, a file system becomes read-only after an error.
    await run('mount', ['-o', 'errors=remount-ro', device, this.mountPoint]);
  }

  /** @throws HostError if another mount keeps the file system active */
  async unmount(): Promise<void> {
    await unmount(this.mountPoint);
    await this.#gone();
  }

  /** Mounts the disk again, as a reboot after a power failure would. */
  async remount({ check = false } = {}): Promise<void> {
    if (await this.mounted()) await this.unmount();
    const device = await this.device();
    // -p repairs without prompting. The exit code is 1 if anything was repaired.
    if (check && device !== undefined) await errorOutputOf('e2fsck', ['-p', device]);
    await this.mount();
  }

  async mounted(): Promise<boolean> {
    return (await mountPointsBelow(this.mountPoint)).includes(this.mountPoint);
  }

  /** Returns the sysfs folder of the mounted file system. */
  async stateFolder(): Promise<string> {
    const device = await this.device();
    if (device === undefined) throw new HostError(`${this.file} has no loop device`);
    return `/sys/fs/ext4/${device.slice('/dev/'.length)}`;
  }

  /** Waits until the kernel has released the file system, so that the next mount sees only what is on the device. */
  async #gone(): Promise<void> {
    const folder = await this.stateFolder();
    const deadline = performance.now() + releaseMs;
    while (await exists(`${folder}/errors_count`)) {
      if (performance.now() > deadline)
        throw new HostError(`${this.mountPoint} is still mounted in another place`);
      await sleep(busyPollMs);
    }
  }
}

/** Unmounts everything below a folder and frees the loop devices of these images. */
export async function releaseDisks(folder: string, images: readonly string[]): Promise<void> {
  for (const point of (await mountPointsBelow(folder)).toReversed()) await unmount(point);
  for (const image of images) {
    const device = await new DiskImage(image, '').device();
    if (device !== undefined) await run('losetup', ['-d', device]);
  }
}

async function unmount(point: string): Promise<void> {
  const deadline = performance.now() + busyMs;
  for (;;) {
    const errorOutput = await errorOutputOf('umount', [point]);
    if (errorOutput === undefined) return;
    if (performance.now() > deadline) throw new HostError(errorOutput);
    await sleep(busyPollMs);
  }
}

async function mountPointsBelow(folder: string): Promise<readonly string[]> {
  const mounts = (await readFile('/proc/self/mounts', 'utf8')).split('\n');
  const points = mounts.map((line) => line.split(' ')[1] ?? '');
  return points.filter((point) => point === folder || point.startsWith(`${folder}/`));
}

async function exists(file: string): Promise<boolean> {
  return readFile(file).then(
    () => true,
    () => false,
  );
}
