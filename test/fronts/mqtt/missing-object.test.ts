import { readdirSync, renameSync } from 'node:fs';
import { basename, join } from 'node:path';
import test from 'ava';
import { connect, connectAsync } from 'mqtt';
import { listQueueFiles } from '../../../src/commitlog/offline/queue-files.ts';
import { systemDisk } from '../../../src/runtime/disk.ts';
import { flotilla } from '../../cli/flotilla.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { within } from '../../support/wait.ts';
import { startMqttBroker } from './support.ts';

const waitMs = 60_000;
const options = { clean: false, reconnectPeriod: 0 };
const numbers = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

function queueObjects(dir: string): string[] {
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' });
  return paths
    .filter((path) => path.includes('queues/mqtt/0/'))
    .toSorted()
    .map((path) => join(dir, path));
}

test('a session waits at a missing object until it is restored or skipped, and delays no other session', async (t) => {
  t.timeout(300_000);
  const [archive, aside] = [tempDir(t), tempDir(t)];
  const broker = await startMqttBroker(t, {
    sets: [
      `archive.url=file://${archive}`,
      'archive.interval=100ms',
      'archive.maxLocalBytes=0B',
      'commitLog.segmentBytes=1MiB',
      'commitLog.retention.maxBytes=2MiB',
      'commitLog.retention.minSegments=1',
    ],
  });
  const url = `mqtt://${broker.mqttAddress}`;
  const { admin } = broker.flotilla;
  const subscribe = async (clientId: string): Promise<void> => {
    const away = await connectAsync(url, { clientId, ...options });
    await away.subscribeAsync('data', { qos: 1 });
    await away.endAsync();
  };
  const resume = (clientId: string): number[] => {
    const received: number[] = [];
    const device = connect(url, { clientId, ...options });
    device.on('message', (_name, payload) => received.push(payload.readUInt8(0)));
    t.teardown(() => device.endAsync(true));
    return received;
  };
  const publisher = await connectAsync(url, { reconnectPeriod: 0 });
  const objects = (): string[] => queueObjects(archive);
  for (const [round, clientId] of ['old', 'unused', 'new'].entries()) {
    await subscribe(clientId);
    const before = objects().length;
    for (const number of numbers(30 * round, 30 * round + 30))
      await publisher.publishAsync('data', Buffer.alloc(100_000, number), { qos: 1 });
    await within(waitMs, () => objects().length > before, 'messages are archived');
  }
  await publisher.endAsync();
  const isEvicted = (): boolean => listQueueFiles({ disk: systemDisk, dir: broker.dataDir }).length === 0;
  await within(waitMs, isEvicted, 'the local copies are evicted');
  await t.throwsAsync(admin.mqtt.skipMissing(1), { code: 'INVALID_ARGUMENT' });
  const [restored = '', lost = ''] = objects();
  for (const path of [restored, lost]) renameSync(path, join(aside, basename(path)));
  await broker.restart();

  const [behind, ahead] = [resume('old'), resume('new')];
  await within(waitMs, () => ahead.length === 30, 'the other session catches up');
  t.is(behind.length, 0);

  renameSync(join(aside, basename(restored)), restored);
  await within(waitMs, () => behind.length > 0, 'the restored messages arrive');
  let flags = '';
  const isReported = async (): Promise<boolean> => {
    const advice = new RegExp(`offsets ${behind.length} to .*?\`flotilla session skip-missing (.*?)\``);
    flags = advice.exec(JSON.stringify(await admin.health()))?.[1] ?? '';
    return flags !== '';
  };
  await within(waitMs, isReported, 'health reports the remaining object');
  const [from, to] = [behind.length, Number(flags.split(' ').at(-1))];
  const { stderr } = await flotilla([
    'session',
    'skip-missing',
    ...flags.split(' '),
    '--yes',
    '--namesrv',
    broker.clientAddress,
  ]);
  t.regex(stderr, /sessions skip the missing messages/);
  await within(waitMs, () => behind.includes(89), 'the later messages arrive on the same connection');
  t.deepEqual(behind, [...numbers(0, from), ...numbers(to, 90)]);
});
