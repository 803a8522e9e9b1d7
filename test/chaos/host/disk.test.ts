import { appendFile, mkdir, open, readFile, statfs, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { ChaosHost } from '../../../chaos/host/chaos-host.ts';
import { fillDisk } from '../../../chaos/host/disk/disk-full.ts';
import { failIo } from '../../../chaos/host/disk/io-errors.ts';
import { powerCut, tornPages, type PoweredVictim } from '../../../chaos/host/disk/power-cut.ts';
import { Power } from '../../../chaos/host/disk/power.ts';
import { failFileSystem } from '../../../chaos/host/disk/read-only.ts';
import { slowDisk } from '../../../chaos/host/disk/slow-disk.ts';
import { trialWrite } from '../../../chaos/host/disk/trial-write.ts';
import { HostError } from '../../../chaos/host/exec.ts';
import { StubProcess, script } from './stub-process.ts';
import { brokers, hostTest, injected, sharedHost } from './support.ts';

const shared = sharedHost('tdisk');
const recordBytes = 4096;

interface Appender extends PoweredVictim {
  readonly victim: StubProcess;
  readonly file: string;
}

/** A process that appends to a file on a disk of the host, and syncs after every `syncEvery` records. */
async function appender(
  t: ExecutionContext,
  host: ChaosHost,
  { broker, syncEvery }: { broker: string; syncEvery: number },
): Promise<Appender> {
  const disk = host.disk(broker);
  const folder = join(disk.mountPoint, t.title.replaceAll(/\W/gu, ''));
  await mkdir(folder, { recursive: true });
  const file = join(folder, 'records');
  const command = [...host.launch(broker), ...script('appender'), file, String(syncEvery)];
  return { victim: await StubProcess.run(t, broker, { command }), disk, file };
}

/** The number of records that the process reported as synced before its first error. */
function acknowledged(victim: StubProcess): number {
  return Math.max(...victim.lines.filter((line) => /^\d+$/u.test(line)).map(Number));
}

hostTest('a power cut loses exactly the unsynced data', ['power-cut'], async (t) => {
  const host = await shared();
  const one = await appender(t, host, { broker: 'b0', syncEvery: 10 });
  await one.victim.line(() => acknowledged(one.victim) >= 40);
  const cut = await injected(t, powerCut([one]));
  const promised = acknowledged(one.victim);
  const kept = (await stat(one.file)).size / recordBytes;
  t.true(kept >= promised, `${promised} acknowledged, ${kept} kept`);
  t.true(kept % 10 === 0, `${kept} records: some that were not synced survived`);
  t.is(one.victim.pid, undefined);
  await cut.heal();
  t.not(one.victim.pid, undefined);
});

hostTest('all disks lose power almost simultaneously', ['power-cut-all'], async (t) => {
  const host = await shared();
  const all = await Promise.all(brokers.map(async (broker) => appender(t, host, { broker, syncEvery: 3 })));
  for (const { victim } of all) await victim.line(() => acknowledged(victim) >= 6);
  const cut = await injected(t, powerCut(all));
  for (const { victim, file } of all) t.true((await stat(file)).size / recordBytes >= acknowledged(victim));
  await cut.heal();
});

hostTest('chosen pages that were not synced survive a power cut, out of order', ['torn-pages'], async (t) => {
  const host = await shared();
  const disk = host.disk('b1');
  const file = join(disk.mountPoint, 'pages');
  const pages = 16;
  {
    await using handle = await open(file, 'w');
    await handle.write(Buffer.alloc(pages * recordBytes, 'O'));
    await handle.sync();
    await using folder = await open(disk.mountPoint, 'r');
    await folder.sync();
  }
  // Reread the file page by page, so that the page cache holds no larger units of it.
  await disk.remount();
  const command = [...host.launch('b1'), ...script('overwriter'), file, String(pages)];
  const victim = await StubProcess.run(t, 'b1', { command });
  const torn = await injected(
    t,
    tornPages({ victim, disk }, (dirty) => dirty.filter((page) => page % 3 === 2)),
  );
  const bytes = await readFile(file);
  const survived = Array.from({ length: pages }, (_, page) => page).filter(
    (page) => bytes[page * recordBytes] === 'N'.charCodeAt(0),
  );
  t.deepEqual(survived, [2, 5, 8, 11, 14]);
  await torn.heal();
});

hostTest('a power cut without any chosen page is no torn write', ['torn-pages'], async (t) => {
  const host = await shared();
  const one = await appender(t, host, { broker: 'b1', syncEvery: 10 });
  const torn = await tornPages(one, () => []).inject();
  t.false((await torn.effect()).effective);
  await torn.heal();
});

hostTest('a running process sees how its disk fails', ['io-errors'], async (t) => {
  const host = await shared();
  const one = await appender(t, host, { broker: 'b0', syncEvery: 1 });
  const broken = await injected(t, failIo(one));
  await one.victim.line(() => one.victim.lines.includes('EIO'));
  const promised = acknowledged(one.victim);
  await broken.heal();
  t.true((await stat(one.file)).size / recordBytes >= promised);
});

hostTest('a full disk refuses writes until there is space again', ['disk-full'], async (t) => {
  const host = await shared();
  const one = await appender(t, host, { broker: 'b2', syncEvery: 1 });
  const { mountPoint } = one.disk;
  const full = await injected(t, fillDisk(mountPoint));
  await one.victim.line(() => one.victim.lines.includes('ENOSPC'));
  await full.heal();
  const cut = await powerCut([one]).inject();
  const { bavail, blocks } = await statfs(mountPoint);
  t.true(bavail > blocks / 2, 'a power cut does not bring the ballast back');
  t.is(await trialWrite(mountPoint, 1 << 20), 'none');
  await cut.heal();
});

hostTest('a failed file system is read-only, for open files too', ['read-only'], async (t) => {
  const host = await shared();
  const one = await appender(t, host, { broker: 'b2', syncEvery: 1 });
  const broken = await injected(t, failFileSystem(one));
  await one.victim.line(() => one.victim.lines.some((line) => line === 'EROFS' || line === 'EIO'));
  const promised = acknowledged(one.victim);
  t.true((await readFile(one.file)).length / recordBytes >= promised, 'it can be read');
  await broken.heal();
  t.is(await trialWrite(one.disk.mountPoint, 1), 'none');
});

hostTest('a slow disk makes only the syncs of its process wait', ['slow-disk'], async (t) => {
  const host = await shared();
  const one = await appender(t, host, { broker: 'b0', syncEvery: 1 });
  const groupName = `${host.layout.namePrefix}b0`;
  const slow = await injected(t, slowDisk(one, { groupName, writesPerSecond: 20 }));
  const othersAt = performance.now();
  for (let i = 0; i < 50; i++) t.is(await trialWrite(one.disk.mountPoint, 1), 'none');
  t.true(performance.now() - othersAt < 2500, 'other processes are not throttled');
  const startedAt = performance.now();
  const before = one.victim.lines.length;
  await one.victim.line(() => one.victim.lines.length > before + 10);
  t.true(performance.now() - startedAt > 250, '11 syncs at 20 per second');
  await slow.heal();
});

hostTest('a power cut that loses nothing is not effective', ['power-cut'], async (t) => {
  const host = await shared();
  const disk = host.disk('b0');
  const power = new Power([disk]);
  const plain = await power.restore({ spreadUs: 0, errors: ['EIO'] });
  t.true(plain.effective, plain.evidence);
  const writable = await power.restore({ spreadUs: 0, errors: ['none'] });
  t.false(writable.effective, writable.evidence);
  await appendFile(join(disk.mountPoint, '.chaos-power'), 'survived');
  const survived = await power.restore({ spreadUs: 0, errors: ['EIO'] });
  t.false(survived.effective, survived.evidence);
  await power.prepare();
});

hostTest("a file system that is mounted twice can't lose its power", ['power-cut'], async (t) => {
  const host = await shared();
  const disk = host.disk('b0');
  const copy = await StubProcess.run(t, 'copy', {
    command: ['unshare', '-m', 'sh', '-c', 'echo ready; exec sleep 60'],
  });
  await t.throwsAsync(disk.unmount(), { instanceOf: HostError, message: /still mounted in another place/u });
  await copy.kill();
  await disk.remount();
});
