import { existsSync } from 'node:fs';
import { mkdtemp, open, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Need } from './catalog.ts';
import { dirtyPages, pageBytes, writePages } from './disk/pages.ts';
import { Power } from './disk/power.ts';
import { errorOutputOf, HostError } from './exec.ts';
import type { Fault } from './fault.ts';
import { clients } from './layout.ts';
import { limitBandwidth } from './network/bandwidth.ts';
import { dropLinks, losePackets, resetLinks } from './network/link-rules.ts';
import { PacketRelay } from './network/packet-relay.ts';
import { delayLinks } from './network/relay-faults.ts';
import { ShiftableClock } from './process/clock-jump.ts';
import { ControlGroup, type Controller } from './process/control-group.ts';
import { FailingCalls } from './process/failing-calls.ts';
import { trialBroker, type Trial } from './trial.ts';

/** A test for one host capability. */
interface Proof {
  readonly root: boolean;
  /** The programs that the capability requires. */
  readonly tools: readonly string[];
  /** @throws HostError that describes what the host did instead */
  prove(trial: Trial): Promise<void>;
}

const links = [{ from: clients, to: trialBroker }];

export const proofs: Readonly<Record<Need, Proof>> = {
  namespaces: {
    root: true,
    tools: ['ip', 'nsenter', 'sh', 'cut'],
    async prove(trial) {
      await trial.network();
    },
  },
  'packet-rules': {
    root: true,
    tools: ['ip', 'nsenter', 'nft', 'perl'],
    async prove(trial) {
      const network = await trial.network();
      await works(dropLinks(network, 'one-way', links));
      await works(losePackets(network, links, 50));
      await works(resetLinks(network, links));
    },
  },
  'bandwidth-limit': {
    root: true,
    tools: ['ip', 'nsenter', 'tc'],
    async prove(trial) {
      const injected = await limitBandwidth(await trial.network(), clients, 1000).inject();
      await injected.heal();
    },
  },
  'packet-relay': {
    root: true,
    tools: ['ip', 'nsenter', 'perl'],
    async prove(trial) {
      const network = await trial.network();
      await using relay = await PacketRelay.start(network, 1);
      await works(delayLinks({ network, relay }, links, { delayMs: 30 }));
    },
  },
  'disk-images': {
    root: true,
    tools: ['mkfs.ext4', 'losetup', 'mount', 'umount', 'fallocate'],
    async prove(trial) {
      await trial.disk();
    },
  },
  'power-cut': { root: true, tools: ['perl'], prove: provePowerCut },
  'chosen-pages': { root: true, tools: ['perl'], prove: proveChosenPages },
  'failed-file-system': {
    root: true,
    tools: ['e2fsck'],
    async prove(trial) {
      const folder = await (await trial.disk()).stateFolder();
      if (!existsSync(join(folder, 'trigger_fs_error')))
        throw new HostError(`no trigger_fs_error in ${folder}`);
    },
  },
  'io-limit': {
    root: true,
    tools: ['dd', 'sh'],
    prove: async () => controls('blkio', 'blkio.throttle.write_iops_device'),
  },
  'cpu-limit': { root: true, tools: [], prove: async () => controls('cpu', 'cpu.cfs_quota_us') },
  'memory-limit': {
    root: true,
    tools: [],
    prove: async () => controls('memory', 'memory.limit_in_bytes'),
  },
  'process-limits': { root: false, tools: ['prlimit'], async prove() {} },
  'failing-calls': { root: false, tools: ['fiu-ctrl', 'env', 'dd'], prove: proveFailingCalls },
  'shifted-clock': { root: false, tools: ['env', 'perl'], prove: proveClock },
};

async function works(fault: Fault): Promise<void> {
  const injected = await fault.inject();
  try {
    const { effective, evidence } = await injected.effect();
    if (!effective) throw new HostError(`${fault.name} did not work: ${evidence}`);
  } finally {
    await injected.heal();
  }
}

/** Verifies that a power cut keeps synced data and names, loses unsynced ones, and blocks further writes. */
async function provePowerCut(trial: Trial): Promise<void> {
  const disk = await trial.disk();
  const power = new Power([disk]);
  const unsynced = join(disk.mountPoint, 'unsynced-name');
  await (await open(unsynced, 'w')).close();
  const { effective, evidence } = await power.restore(await power.cut());
  if (!effective) throw new HostError(`a power cut did not work: ${evidence}`);
  if (existsSync(unsynced))
    throw new HostError('a directory entry that was never synced survived a power cut');
}

/** Verifies that only the chosen pages reach the disk when synced pages are overwritten. */
async function proveChosenPages(trial: Trial): Promise<void> {
  const disk = await trial.disk();
  const name = join(disk.mountPoint, 'pages');
  const count = 64;
  const chosen = [3, 17, 18, 40, 63];
  await fill(name, 'O', count);
  // Remount to empty the page cache. It keeps freshly written data in larger units, but not data that is read page by page.
  await disk.remount();
  {
    await using file = await open(name, 'r+');
    for (let page = 0; page < count; page++) {
      await file.write(Buffer.alloc(pageBytes, 'N'), 0, pageBytes, page * pageBytes);
    }
  }
  const dirty = await dirtyPages(name);
  if (dirty.length !== count) throw new HostError(`${dirty.length} of ${count} pages count as unsynced`);
  const written = await writePages(name, chosen);
  const power = new Power([disk]);
  await power.restore(await power.cut());
  const bytes = await readFile(name);
  const survived = dirty.filter((page) => bytes[page * pageBytes] === 'N'.charCodeAt(0));
  const [wanted, reported, kept] = [chosen, written, survived].map((list) => list.join(' '));
  if (reported !== wanted || kept !== wanted)
    throw new HostError(`pages ${wanted} were chosen, ${reported} written, and ${kept} survived`);
}

async function fill(name: string, letter: string, pages: number): Promise<void> {
  await using file = await open(name, 'w');
  await file.write(Buffer.alloc(pages * pageBytes, letter));
  await file.sync();
}

async function controls(controller: Controller, key: string): Promise<void> {
  // The root group has no limits, so inspect a new group.
  const group = await ControlGroup.create(controller, `flotilla-trial${process.pid}-${controller}`);
  try {
    await group.read(key);
  } finally {
    await group.remove();
  }
}

async function proveClock(): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'flotilla-clock-'));
  try {
    const clock = new ShiftableClock(join(folder, 'clock'));
    await clock.shift(3600);
    const ahead = await clock.measured();
    if (Math.abs(ahead - 3600) > 5)
      throw new HostError(`a clock set 3600 s ahead was ${ahead.toFixed(0)} s ahead`);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Verifies that libfiu can make a sync fail. */
async function proveFailingCalls(): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'flotilla-calls-'));
  try {
    const env = {
      ...new FailingCalls(join(folder, 'calls')).env,
      FIU_ENABLE: 'enable name=posix/io/sync/fsync,failinfo=5',
    };
    const settings = Object.entries(env).map(([key, value]) => `${key}=${value}`);
    const write = ['dd', 'if=/dev/zero', `of=${join(folder, 'synced')}`, 'bs=1', 'count=1', 'conv=fsync'];
    const errorOutput = await errorOutputOf('env', [...settings, ...write]);
    if (errorOutput?.includes('Input/output error') !== true)
      throw new HostError('libfiu did not make the sync fail');
  } finally {
    await rm(folder, { recursive: true });
  }
}
