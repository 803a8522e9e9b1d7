import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { posix } from 'node:path';

/** Returns the text of a file, or an empty string if it cannot be read. */
type ReadText = (path: string) => string;

function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    // Only Linux has cgroups, and a cgroup has these files only if the CPU controller is enabled for it.
    return '';
  }
}

/** Converts "QUOTA PERIOD" to cores. An unlimited quota is `max` in cgroup v2, and -1 in v1. */
function coresOf(text: string): number {
  const [quota = 0, period = 0] = text.trim().split(/\s+/).map(Number);
  return quota > 0 && period > 0 ? quota / period : Infinity;
}

/** A parent's quota applies too. A container may also have its own cgroup mounted as the root. */
function withParents(path: string): string[] {
  const parent = posix.dirname(path);
  return parent === path ? [path] : [path, ...withParents(parent)];
}

/** Returns the quotas that one line of /proc/self/cgroup leads to. */
function quotasOf(line: string, read: ReadText): number[] {
  const [, controllers = '', path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
  if (path === undefined) return [];
  if (controllers === '')
    return withParents(path).map((group) => coresOf(read(posix.join('/sys/fs/cgroup', group, 'cpu.max'))));
  if (!controllers.split(',').includes('cpu')) return [];
  return withParents(path).map((group) => {
    const file = posix.join('/sys/fs/cgroup/cpu', group, 'cpu.cfs');
    return coresOf(`${read(`${file}_quota_us`)} ${read(`${file}_period_us`)}`);
  });
}

/**
 * Returns how many cores the process can keep busy: those of its affinity mask, or its container's CPU quota, which may be a
 * fraction. `availableParallelism` ignores the quota in Node.js 20.
 */
export function availableCores(affinity: number = availableParallelism(), read: ReadText = readText): number {
  const lines = read('/proc/self/cgroup').split('\n');
  return Math.min(affinity, ...lines.flatMap((line) => quotasOf(line, read)));
}
