import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { silentSink } from '../../../src/commitlog/log-sink.ts';
import { positionName } from '../../../src/commitlog/format/bytes.ts';
import { segmentBase } from '../../../src/commitlog/format/geometry.ts';
import { blockLayout, IndexBlock } from '../../../src/commitlog/message-index/index-block.ts';
import { IndexFiles } from '../../../src/commitlog/message-index/index-files.ts';
import { writtenBlocks } from '../../../src/commitlog/message-index/written-block.ts';
import { verifyLog } from '../../../src/commitlog/offline/verify.ts';
import { toIndex } from '../../../src/raft/core/types.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { idHash, keyHash, passedOverHash, topicHash, viewOfText } from '../../../src/store/search/hashes.ts';
import { IndexCheck, type IndexReport } from '../../../src/store/search/index-check.ts';
import { listEntry, type IndexSettings } from '../../../src/store/search/listing.ts';
import { hashesOfFilters } from '../../../src/store/search/key-levels.ts';
import { LogFinder } from '../../../src/store/search/log-finder.ts';
import { LogHistory } from '../../../src/store/search/log-history.ts';
import { Matcher } from '../../../src/store/search/matching.ts';
import { MessageIndex } from '../../../src/store/search/message-index.ts';
import { LogDriver, logOptions, onDisk, segmentBytes, tempDir } from '../../commitlog/helpers.ts';
import { within } from '../../support/wait.ts';
import { message, plain } from '../support.ts';

const count = 300;
const body = 'x'.repeat(1000);
const topic = topicHash(viewOfText(plain.name));
const keyOf = (at: number): string => `k${at % 7}`;

interface OpenOptions {
  readonly applied?: (log: LogDriver) => number;
  readonly settings?: () => IndexSettings;
  /** The last entry that the stored state has. @default what is applied */
  readonly stored?: number;
}

interface Opened extends AsyncDisposable {
  readonly log: LogDriver;
  readonly index: MessageIndex;
  readonly warnings: string[];
}

async function open(
  dir: string,
  { applied = (log) => log.last, settings = () => new Map(), stored }: OpenOptions = {},
): Promise<Opened> {
  const log = await LogDriver.open(logOptions(dir));
  const warnings: string[] = [];
  const logger = { ...silentSink, warn: (_fields: object, text: string) => void warnings.push(text) };
  const history = new LogHistory(log.log, () => toIndex(applied(log)));
  const files = new IndexFiles(onDisk(dir), segmentBytes);
  const last = toIndex(stored ?? applied(log));
  const [entry] = await log.log.read(last, last, 1);
  const certainTo = entry === undefined ? 0 : entry.offset + entry.bytes;
  const deps = { clock: systemClock, files, history, segmentBytes, settings, logger, certainTo };
  const index = new MessageIndex(deps);
  const close = async (): Promise<void> => {
    await index[Symbol.asyncDispose]();
    await log.log.close();
  };
  return { log, index, warnings, [Symbol.asyncDispose]: close };
}

/** Messages of about 1 KB over several segments. */
async function fill({ log }: Opened, idOf = (at: number) => `m${at}`): Promise<void> {
  for (let at = 0; at < count; at += 1) {
    const record = message({ id: idOf(at), keys: [keyOf(at)], body });
    log.own({ parts: [record], recordCount: 1, bytes: record.length, storeTimestampMs: at + 1 });
  }
  await log.durable();
}

/** Returns the index entries for a hash across the whole log, or undefined if indexing is incomplete. */
async function find({ log, index }: Opened, hash: number): Promise<readonly number[] | undefined> {
  const positions: number[] = [];
  for (let from = 0; from < log.log.stats.endPosition;) {
    const listed = await index.find([hash], from);
    if (listed.to <= from) return undefined;
    positions.push(...listed.positions);
    from = listed.to;
  }
  return positions;
}

/** Checks that all messages are indexed under their ids and keys, and under nothing else. */
async function complete(t: ExecutionContext, opened: Opened): Promise<void> {
  const isListed = async (): Promise<boolean> => (await find(opened, idHash(viewOfText('m0')))) !== undefined;
  await within(60_000, isListed, 'all is listed');
  const entries = await opened.log.readAll();
  const expected = (key: string): readonly number[] =>
    entries.filter((_entry, at) => keyOf(at) === key).map(({ offset }) => offset + 88);
  for (const key of ['k0', 'k6', 'k7'])
    t.deepEqual(await find(opened, keyHash(topic, viewOfText(key))), expected(key), key);
  for (const at of [0, count - 1])
    t.deepEqual(await find(opened, idHash(viewOfText(`m${at}`))), [(entries[at]?.offset ?? 0) + 88]);
}

test('messages are indexed by id and key, also after a restart and in a directory without an index', async (t) => {
  const dir = tempDir(t);
  {
    await using opened = await open(dir);
    await fill(opened);
    await complete(t, opened);
  }
  const files = readdirSync(join(dir, 'messageindex'));
  t.true(files.length >= 4, 'one file for each segment that is full');
  {
    await using again = await open(dir);
    await complete(t, again);
  }
  rmSync(join(dir, 'messageindex'), { recursive: true });
  {
    await using reopened = await open(dir);
    await complete(t, reopened);
  }
  t.deepEqual(readdirSync(join(dir, 'messageindex')), files);
  t.true(check(dir).blocks >= files.length);
});

test('the blocks of a segment are merged when it is sealed, and those of older segments after a start', async (t) => {
  const dir = tempDir(t);
  const blocksOf = (base: number): number => [...writtenBlocks(onDisk(dir), base)].length;
  {
    // The stop writes a block for the first entries.
    await using opened = await open(dir, { applied: ({ last }) => Math.min(last, 5) });
    await fill(opened);
    await within(60_000, async () => (await opened.index.find([0], 0)).to > 0, 'some entries are listed');
  }
  {
    await using opened = await open(dir);
    await complete(t, opened);
    await within(60_000, () => blocksOf(0) === 1, 'the completed file is merged');
  }
  const path = join(dir, 'messageindex', positionName(0));
  const merged = readFileSync(path);
  writeFileSync(path, Buffer.concat([new IndexBlock(0, 0).encode(), merged]));
  t.is(blocksOf(0), 2);
  await using opened = await open(dir);
  await within(60_000, () => readFileSync(path).equals(merged), 'the old file is merged');
  await complete(t, opened);
  t.deepEqual(opened.warnings, []);
});

/** Returns the findings of an offline check of the directory. */
function check(dir: string): IndexReport {
  const found = new IndexCheck(onDisk(dir), segmentBytes);
  const { last } = verifyLog(onDisk(dir), undefined, (entry) => found.add(entry));
  return found.report(last.end);
}

test('a check reports wrong index entries and damage', async (t) => {
  const dir = tempDir(t);
  let settings: IndexSettings = new Map();
  {
    await using opened = await open(dir, { settings: () => settings });
    await fill(opened);
    await complete(t, opened);
    settings = new Map([[plain.name, 'off']]);
    await fill(opened);
    const { log, index } = opened;
    const newest = log.log.entryNear(Infinity)?.position ?? 0;
    await within(60_000, async () => (await index.find([0], newest)).to > newest, 'all is listed');
  }
  const [first = '', second = '', third = '', ...more] = readdirSync(join(dir, 'messageindex'));
  t.deepEqual(check(dir), { blocks: more.length + 3, damagedSegments: [], problems: [] });

  const path = (name: string): string => join(dir, 'messageindex', name);
  writeFileSync(path(first), readFileSync(path(first)).fill(0xa5, blockLayout.entries));
  for (const [name, change] of [
    [second, (block: IndexBlock) => block.add(1, block.base + 88)],
    [third, () => undefined],
  ] as const) {
    const [written] = writtenBlocks(onDisk(dir), Number(name));
    const block = new IndexBlock(Number(name), Number(name));
    if (name === second)
      verifyLog(onDisk(dir), undefined, (entry) => {
        if (segmentBase(entry.offset, segmentBytes) === block.base) listEntry(entry, new Map(), block);
      });
    change(block);
    block.to = written?.to ?? 0;
    writeFileSync(path(name), block.encode());
  }
  const { damagedSegments, problems } = check(dir);
  t.deepEqual(damagedSegments, [Number(first)]);
  t.deepEqual(
    problems.map(({ what }) => what),
    [
      'the message index has an entry for this position that does not match the log',
      'the message index is missing entries for this record',
    ],
  );
  t.is(problems[0]?.position, Number(second) + 88);
});

test('after a power loss the index matches the log again, even if more of the index survived', async (t) => {
  const [before, after] = [tempDir(t), tempDir(t)];
  const kept = count / 2;
  for (const [dir, idOf] of [
    [before, undefined],
    [after, (at: number) => (at < kept ? `m${at}` : `other${at}`)],
  ] as const) {
    await using opened = await open(dir);
    await fill(opened, idOf);
    await within(60_000, async () => (await find(opened, 0)) !== undefined, 'all is listed');
  }
  rmSync(join(after, 'messageindex'), { recursive: true });
  cpSync(join(before, 'messageindex'), join(after, 'messageindex'), { recursive: true });
  t.not(check(after).problems.length, 0);
  {
    await using opened = await open(after, { stored: kept });
    const id = idHash(viewOfText(`other${count - 1}`));
    await within(60_000, async () => (await find(opened, id))?.length === 1, 'all is listed');
  }
  t.deepEqual(check(after).problems, []);
});

test('a damaged index file is rebuilt', async (t) => {
  const dir = tempDir(t);
  {
    await using opened = await open(dir);
    await fill(opened);
    await complete(t, opened);
  }
  const [first = '', second = ''] = readdirSync(join(dir, 'messageindex'));
  const change = (name: string, from: number, to?: number): void => {
    const path = join(dir, 'messageindex', name);
    writeFileSync(path, readFileSync(path).fill(0xa5, from, to));
  };
  change(first, blockLayout.entries);
  change(second, blockLayout.from, blockLayout.to);
  await using again = await open(dir);
  await complete(t, again);
  t.deepEqual(again.warnings, ['a message index file is damaged; rebuilding it']);
});

test('the index omits messages that retention deleted and entries that are not applied', async (t) => {
  const dir = tempDir(t);
  await using opened = await open(dir, { applied: ({ last }) => Math.min(last, count / 2) });
  await fill(opened);
  const { log, index } = opened;
  const half = (await log.readAll())[count / 2]?.offset ?? 0;
  const listedTo = async (): Promise<number> => (await index.find([0], half - 1)).to;
  await within(60_000, async () => (await listedTo()) === half, 'half of it is listed');
  log.log.setCommit(toIndex(log.last));
  const boundary = log.log.boundaries()[1];
  if (boundary === undefined) return t.fail('too few segments');
  await log.log.advanceFloor(boundary);
  const isKept = (): boolean =>
    readdirSync(join(dir, 'messageindex')).every((name) => Number(name) >= boundary.position);
  await within(60_000, isKept, 'files below the floor are gone');
  return t.is(await listedTo(), half);
});

test('unindexed topics are searched by scanning the log, also after indexing is enabled again', async (t) => {
  const dir = tempDir(t);
  let settings: IndexSettings = new Map([[plain.name, 'off']]);
  await using opened = await open(dir, { settings: () => settings });
  await fill(opened);
  const { log, index } = opened;
  const whole = async (): Promise<boolean> => (await find(opened, 0)) !== undefined;
  await within(60_000, whole, 'everything is skipped');
  t.deepEqual(await find(opened, keyHash(topic, viewOfText('k1'))), []);
  settings = new Map();
  const record = message({ id: 'last', keys: ['k1'] });
  log.own({ parts: [record], recordCount: 1, bytes: record.length, storeTimestampMs: count + 1 });
  await log.durable();
  await within(60_000, async () => (await find(opened, idHash(viewOfText('last'))))?.length === 1, 'listed');
  const history = new LogHistory(log.log, () => toIndex(log.last));
  const read: number[] = [];
  const finder = new LogFinder({ history, index, pause: () => Promise.resolve() });
  for (const name of [plain.name, '']) {
    let found = 0;
    const hashes = [keyHash(topic, viewOfText('k1'))];
    const matcher = new Matcher({ topic: plain.name, messageId: '', key: 'k1', tag: '' });
    t.is(
      await finder.visit({ topic: name, hashes }, { from: 0 }, (entry, at) => {
        found += matcher.in(entry.data, at).length;
        read.push(entry.index);
        return true;
      }),
      undefined,
    );
    t.is(found, Math.ceil((count - 1) / 7) + 1);
  }
  const before = read.length;
  const late = opened.log.log.entryNear(log.log.stats.endPosition / 2)?.position ?? 0;
  const ids = { topic: plain.name, hashes: [idHash(viewOfText(`m${count - 1}`))] };
  await finder.visit(ids, { from: late + 500 }, () => read.push(0) > 0);
  t.true(read.length > before + count / 3, 'a lookup that starts in the middle also reads');
  const then = read.length;
  await finder.visit({ topic: 'other', hashes: [0] }, { from: 0 }, () => read.push(0) > 0);
  t.is(read.length, then, 'other topics are listed');
});

test('in an entry with several topics, each message follows the index setting of its own topic', async (t) => {
  await using opened = await open(tempDir(t));
  const topics = ['ab', 'ab', 'ac', 'ac', 'acd', 'ac', 'ab'];
  const parts = topics.map((name, at) =>
    message({ id: `m${at}`, topic: name, priority: at * 60, keys: ['k'] }),
  );
  opened.log.own({
    parts,
    recordCount: parts.length,
    bytes: Buffer.concat(parts).length,
    storeTimestampMs: 1,
  });
  await opened.log.durable();
  const hashes: number[] = [];
  for (const entry of await opened.log.readAll())
    listEntry(entry, new Map([['ac', 'off']]), { add: (hash) => void hashes.push(hash) });
  const listed = topics.flatMap((name, at) =>
    name === 'ac'
      ? []
      : [idHash(viewOfText(`m${at}`)), keyHash(topicHash(viewOfText(name)), viewOfText('k'))],
  );
  t.deepEqual(hashes, [...listed, passedOverHash(''), passedOverHash('ac')]);
});

test('with levels, a message is found under the prefixes of its key, and the index passes the check', async (t) => {
  const dir = tempDir(t);
  {
    await using opened = await open(dir, { settings: () => new Map([[plain.name, 'levels']]) });
    const keys = ['a', 'a/b', 'a/b/c/d/e/f', 'ab/c', '/a'];
    for (const key of keys) {
      const record = message({ id: key, keys: [key] });
      opened.log.own({ parts: [record], recordCount: 1, bytes: record.length, storeTimestampMs: 1 });
    }
    await opened.log.durable();
    await within(60_000, async () => (await find(opened, 0)) !== undefined, 'all is listed');
    const positions = (await opened.log.readAll()).map(({ offset }) => offset + 88);
    const listed = async (filter: string): Promise<string[]> => {
      const found = await Promise.all(
        (hashesOfFilters(plain.name, [filter]) ?? []).map((hash) => find(opened, hash)),
      );
      return keys.filter((_key, at) => found.flat().includes(positions[at]));
    };
    t.deepEqual(await listed('a/#'), keys.slice(0, 3));
    t.deepEqual(await listed('a/b'), ['a/b']);
    t.deepEqual(await listed('a/b/c/d/e/+'), ['a/b/c/d/e/f']);
    t.deepEqual(await listed('/+'), ['/a']);
    t.is(hashesOfFilters(plain.name, ['a', '+/b']), undefined);
  }
  t.deepEqual(check(dir), { blocks: 1, damagedSegments: [], problems: [] });
});
