import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { release } from 'node:os';
import type { Need } from '../../../chaos/host/catalog.ts';
import { proofs } from '../../../chaos/host/proofs.ts';

// Bits of the effective capabilities: a container may run as root without them.
const netAdmin = 1n << 12n;
const sysAdmin = 1n << 21n;

/** The system's tool directories. npm puts package binaries first on PATH, and one of them is also named `nft`. */
const path = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

function works(command: string): boolean {
  const env = { ...process.env, PATH: path };
  return spawnSync('sh', ['-c', command], { stdio: 'ignore', env }).status === 0;
}

function isAdministrator(): boolean {
  const effective = /^CapEff:\s*(\S+)/mu.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
  const both = netAdmin | sysAdmin;
  return process.getuid?.() === 0 && (BigInt(`0x${effective}`) & both) === both;
}

function hasControlGroup(controller: string): boolean {
  return works(`grep -qE '^cgroup [^ ]+ cgroup [^ ]*\\b${controller}\\b' /proc/mounts`);
}

function hasDisks(): boolean {
  return existsSync('/dev/loop-control') && works('grep -qw ext4 /proc/filesystems');
}

function kernelIsAtLeast(major: number, minor: number): boolean {
  const [ownMajor = 0, ownMinor = 0] = release().split('.').map(Number);
  return ownMajor > major || (ownMajor === major && ownMinor >= minor);
}

const kernelHas: Readonly<Record<Need, () => boolean>> = {
  namespaces: () => works('unshare -n ip link add type veth'),
  'packet-rules': () => works('unshare -n nft add table ip trial'),
  'bandwidth-limit': () => works('unshare -n tc qdisc add dev lo root tbf rate 1mbit burst 16k latency 9ms'),
  'packet-relay': () => existsSync('/dev/net/tun'),
  'disk-images': hasDisks,
  'power-cut': hasDisks,
  'chosen-pages': () => hasDisks() && kernelIsAtLeast(6, 5),
  'failed-file-system': hasDisks,
  'io-limit': () => hasControlGroup('blkio'),
  'cpu-limit': () => hasControlGroup('cpu'),
  'memory-limit': () => hasControlGroup('memory'),
  'process-limits': () => true,
  'failing-calls': () => works('find /usr -name fiu_posix_preload.so | grep -q .'),
  'shifted-clock': () => works('find /usr -name libfaketimeMT.so.1 | grep -q .'),
};

const known: Partial<Record<Need, boolean>> = {};

/** Checks whether this host meets the requirement, without using the code under test. */
export function hostHas(need: Need): boolean {
  return (known[need] ??= check(need));
}

function check(need: Need): boolean {
  const { root, tools } = proofs[need];
  if (root && !isAdministrator()) return false;
  return tools.every((tool) => works(`command -v ${tool}`)) && kernelHas[need]();
}
