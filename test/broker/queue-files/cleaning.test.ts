import test from 'ava';
import { paths } from '../../../src/commitlog/format/paths.ts';
import { queueFilePath } from '../../../src/commitlog/queue-files/queue-file.ts';
import { readWhole } from '../../../src/runtime/disk.ts';
import { plain } from '../../store/support.ts';
import { dir, Machine } from './machine.ts';

async function addFile(machine: Machine, ...sent: Parameters<Machine['send']>): Promise<void> {
  machine.send(...sent);
  machine.moveFloor();
  await machine.run();
}

test('S31 a trim takes effect on disk only after the local checkpoint includes it', async (t) => {
  const machine = await Machine.start();
  await addFile(machine, 5);
  await addFile(machine, 5);
  machine.endSegment();
  machine.durableMax = machine.process.store.appliedIndex;
  machine.trim(9);
  machine.moveFloor();
  await machine.run();
  t.deepEqual([machine.files(), machine.hasDeletedSegments], [['0-5', '5-10'], false]);
  machine.durableMax = Infinity;
  await machine.run();
  t.deepEqual([machine.files(), machine.hasDeletedSegments], [['5-10'], true]);
});

test('a read that a trim overtakes continues at the new first offset', async (t) => {
  const machine = await Machine.start();
  await addFile(machine, 5);
  const { queues, store } = machine.process;
  const { readBelowFloor } = queues;
  queues.readBelowFloor = (...read) => {
    queues.readBelowFloor = readBelowFloor;
    machine.trim(3);
    return readBelowFloor(...read);
  };
  t.is((await machine.wait(store.readQueue('orders', 0, 0, 100))).length, 2);
});

test('a deleted topic leaves no files, and a recreated topic keeps only its own', async (t) => {
  const machine = await Machine.start();
  const { disk, queueFiles } = machine.process;
  machine.send(5, { queueId: 1 });
  await addFile(machine, 5);
  machine.command({ kind: 'deleteTopic', name: plain.name });
  machine.command({ kind: 'createTopic', config: { ...plain, queues: 1 } });
  await addFile(machine, 2);
  t.deepEqual([machine.files(), queueFiles.list('orders', 1)], [['5-7'], []]);
  machine.command({ kind: 'deleteTopic', name: plain.name });
  await machine.run();
  t.deepEqual([disk.list(paths.queueFiles(dir)), queueFiles.totalBytes], [[], 0]);
});

test('S31 a replica that is catching up keeps the files of a topic that it has not created yet', async (t) => {
  const [machine, leader] = [await Machine.start(), await Machine.start()];
  for (const one of [machine, leader]) await addFile(one, 1);
  leader.command({ kind: 'createTopic', config: { ...plain, name: 'new' } });
  await addFile(leader, 3, { topic: 'new' });
  for (const file of leader.process.queueFiles.list('new', 0))
    await machine.wait(
      machine.process.queueFiles.install(file, readWhole(leader.process.disk, queueFilePath(dir, file))),
    );
  await machine.run();
  t.deepEqual(machine.files('new'), ['0-3']);
});

test('S32 a quiet queue keeps few files, however many segments it outlives', async (t) => {
  const machine = await Machine.start();
  for (let segment = 0; segment < 20; segment++) {
    await addFile(machine, 1);
    t.true(machine.files().length < 4, machine.files().join());
  }
  t.is(await machine.readAll(), 20);
});

test('S32 a mostly trimmed file is rewritten once, after its consumer has stopped', async (t) => {
  const machine = await Machine.start();
  machine.send(20, { bytes: 1000 });
  await addFile(machine, 18, { bytes: 1000, packed: true });
  machine.trim(37);
  await machine.run();
  t.deepEqual(machine.files(), ['0-38']);
  await machine.run(12_000);
  t.deepEqual(machine.files(), ['20-38']);
  const { operations } = machine.platter;
  await machine.run(30_000);
  t.is(machine.platter.operations, operations);
  t.is(await machine.readAll(), 1);
});
