import test, { type ExecutionContext } from 'ava';
import { lagCauses } from '../../../src/client/admin/lag-causes.ts';
import { problemAdvice } from '../../../src/client/admin/process-findings.ts';
import { describeGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { commit } from '../../../src/gateway/operations/commit.ts';
import { recall, send } from '../../../src/gateway/operations/send.ts';
import { deleteTopic } from '../../../src/gateway/operations/topics.ts';
import { messageType } from '../../../src/model/message/fields.ts';
import { messageRecord } from '../../../src/model/message/message-record.ts';
import type { RecallRequest } from '../../../src/store/api.ts';
import { decodeImage, encodeImage } from '../../../src/store/checkpoint/state-image.ts';
import { ReplicatedState } from '../../../src/store/state.ts';
import { sendGroup } from '../../store/support.ts';
import { commitOf, orders, Scene } from './relocation-scene.ts';
import { replaceLeader, setMode } from './topic-groups.ts';

const hourMs = 3_600_000;

function recallOf(id: string): RecallRequest {
  const { topic, records } = sendGroup({ id });
  return { topic, idHash: records.subarray(messageRecord.idHash, messageRecord.idHash + 16) };
}

function delay(scene: Scene, ids: readonly string[], ms: number, topic = orders.name): Promise<unknown> {
  const deliveryMs = scene.source.nowMs + ms;
  return scene.call(
    send,
    sendGroup(...ids.map((id) => ({ id, topic, type: messageType.DELAY, deliveryMs }))),
  );
}

function idsOf(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}`);
}

function frozenAt({ source }: Scene): string[] {
  return source.leader.relocationSource.frozen.map(({ name }) => name);
}

/** Opens a scene whose topic `orders` has the messages p0 to p11 in pages. Message pN is due after N + 1 seconds. */
async function openPaged(t: ExecutionContext): Promise<Scene> {
  const scene = await Scene.open(t);
  const delayPaging = { tableMessages: 4, nearMessages: 2, pageMessages: 2, lookaheadMs: 100 };
  for (const { store } of [scene.source, scene.target]) Object.assign(store.limits, { delayPaging });
  for (const [at, id] of idsOf('p', 12).entries()) await delay(scene, [id], 1000 * (at + 1));
  await scene.pass(1);
  await scene.groups.until(() => scene.source.store.state.delayed.paged.messages >= 10);
  return scene;
}

/** Lets time pass, and both leaders finish their paging and deliveries. */
async function pass(scene: Scene, ms: number): Promise<void> {
  await scene.pass(ms);
  for (let turn = 0; turn < 3; turn++) await scene.pass(0);
}

async function deliverAll(scene: Scene, world = scene.target): Promise<string[]> {
  await scene.pass(2 * hourMs);
  while (world.store.state.delayed.size > 0) await scene.pass(100);
  return (await scene.bodies(orders.name, world)).toSorted();
}

/** Adds and recalls messages, and lets others become due, unless the topic is frozen or has moved. It tracks what must be delivered. */
class Traffic {
  readonly expected = new Set(['a', ...idsOf('p', 12)]);
  readonly #scene: Scene;
  #turns = 0;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  async run(): Promise<void> {
    const scene = this.#scene;
    if (frozenAt(scene).length > 0 || scene.hosts().join() !== 'g0') return;
    const turn = this.#turns++;
    const [soon, late, brief] = [`soon${turn}`, `late${turn}`, `brief${turn}`];
    await delay(scene, [soon], 1500);
    await delay(scene, [late, brief], hourMs);
    this.expected.add(soon).add(late);
    const earlier = turn % 2 === 0 ? `p${11 - turn / 2}` : `late${turn - 1}`;
    await scene.call(recall, recallOf(brief));
    if ((await scene.groups.request(scene.gateway, recall, recallOf(earlier))).kind === 'done')
      this.expected.delete(earlier);
    await pass(scene, 600);
  }
}

test('S184 the target has all delayed messages before the freeze, unless the data format is older', async (t) => {
  for (const [format, expected] of [
    [9, 12],
    [8, 0],
  ] as const) {
    const scene = await openPaged(t);
    scene.source.format = format;
    const whileFrozen: number[] = [];
    await scene.round(() => {
      if (frozenAt(scene).length > 0) whileFrozen.push(scene.target.store.state.delayed.size);
      return false;
    });
    t.deepEqual([...whileFrozen.slice(0, 2), whileFrozen.at(-1)], [expected, expected, 12]);
    t.deepEqual(await deliverAll(scene), ['a', ...idsOf('p', 12)].toSorted());
  }
});

test('S184 messages that are added, recalled or due during the copy are delivered once or never, whichever leader fails', async (t) => {
  for (let failAt = 0, hasFailed = true; hasFailed; failAt++) {
    const failing = failAt % 2 === 0 ? 'source' : 'target';
    const scene = await openPaged(t);
    const traffic = new Traffic(scene);
    let requests = 0;
    hasFailed = false;
    await scene.round(async (deliver) => {
      await traffic.run();
      if (requests++ !== failAt) return false;
      hasFailed = true;
      if (failAt % 4 < 2) await deliver();
      replaceLeader(scene[failing]);
      return failing === 'source';
    });
    // A new leader loads the ids of the pages at its first tick.
    await scene.pass(0);
    await traffic.run();
    for (let round = 0; round < 2; round++) await scene.round();
    t.deepEqual(scene.hosts(), ['g1']);
    t.deepEqual(await deliverAll(scene), [...traffic.expected].toSorted(), `${failing} at ${failAt}`);
  }
});

/** Runs a round, and calls `change` once the target has copied and paged out the delayed messages. */
async function roundWith(scene: Scene, change: () => Promise<unknown>): Promise<void> {
  const { delayed } = scene.target.store.state;
  let hasChanged = false;
  await scene.round(async () => {
    if (hasChanged || delayed.size === 0) return false;
    hasChanged = true;
    await scene.pass(1);
    await scene.groups.until(() => delayed.paged.messages >= 10);
    await change();
    return false;
  });
}

test('the target recognizes retries for messages that left its pages during the copy', async (t) => {
  const scene = await openPaged(t);
  await roundWith(scene, async () => {
    await scene.call(recall, recallOf('p11'));
    await pass(scene, 2000);
  });
  t.is(scene.target.store.state.delayed.size, 9);
  await scene.call(recall, recallOf('p11'));
  await t.throwsAsync(scene.call(recall, recallOf('p1')), { message: /already delivered/ });
  await delay(scene, ['p1', 'p10', 'p11'], 1000);
  t.deepEqual(await deliverAll(scene), ['a', ...idsOf('p', 11)].toSorted());
});

test('a message that reuses the id of one that was delivered during the copy is delivered too', async (t) => {
  const scene = await openPaged(t);
  await roundWith(scene, async () => {
    await pass(scene, 1000);
    const { ids } = scene.source.store.state;
    ids.dropOldest(ids.end - ids.first);
    await delay(scene, ['p0'], hourMs);
  });
  t.deepEqual(await deliverAll(scene), ['a', 'p0', ...idsOf('p', 12)].toSorted());
});

test('the delayed messages of a topic that is deleted during the copy do not return', async (t) => {
  const scene = await openPaged(t);
  await roundWith(scene, async () => {
    await scene.call(deleteTopic, orders.name);
    await scene.source.value((reply) => scene.source.leader.topics.create(orders, reply));
    await scene.call(commit, commitOf('new', [], orders.name));
  });
  for (let round = 0; round < 2; round++) await scene.round();
  t.deepEqual(await deliverAll(scene), ['new']);
});

test('retention may overtake the copy of a queue while the delayed messages are copied', async (t) => {
  const scene = await openPaged(t);
  let hasTrimmed = false;
  await scene.round(async () => {
    if (hasTrimmed || (await scene.bodies('results')).length === 0) return false;
    hasTrimmed = true;
    await scene.call(send, sendGroup({ id: 'b' }, { id: 'c' }));
    await scene.trim(2);
    return false;
  });
  t.deepEqual([scene.hosts(), await scene.bodies()], [['g1'], ['c']]);
});

test('late copies of the requests of an attempt do not discard a topic that was created since', async (t) => {
  const scene = await openPaged(t);
  const { source } = scene;
  const earlier: (() => Promise<unknown>)[] = [];
  await scene.round(async (deliver, isLast) => {
    if (isLast) for (const repeat of earlier) await repeat();
    else if (scene.target.store.state.delayed.size > 0 && earlier.push(deliver) === 1) {
      await source.value((reply) => source.leader.topics.create({ ...orders, name: 'new' }, reply));
      await scene.call(commit, commitOf('kept', [], 'new'));
    }
    return false;
  });
  t.deepEqual([scene.hosts('new'), await scene.bodies('new')], [['g1'], ['kept']]);
  t.deepEqual(await deliverAll(scene), ['a', ...idsOf('p', 12)].toSorted());
});

test('a decommission that is cancelled during the copy leaves the delayed messages only at the source', async (t) => {
  const scene = await openPaged(t);
  await roundWith(scene, () => setMode(scene.groups, 'g0', 'open'));
  for (const group of ['g1', 'g0']) await scene.round(undefined, group);
  t.is(scene.target.store.state.delayed.size, 0);
  t.deepEqual(await deliverAll(scene, scene.source), ['a', ...idsOf('p', 12)].toSorted());
});

test('bound topics freeze together, and a large topic freezes without any other', async (t) => {
  const scene = await Scene.open(t);
  const { source, target } = scene;
  for (const name of ['large', 'small', 'tiny']) {
    await source.value((reply) =>
      source.leader.topics.create({ ...orders, name, retentionMs: hourMs }, reply),
    );
    await scene.call(send, sendGroup({ id: name, topic: name }));
  }
  await delay(scene, idsOf('d', 4100), hourMs, 'large');
  const moved: string[] = [];
  for (const batch of [[orders.name, 'results'], ['small', 'tiny'], ['large']]) {
    await scene.round((_deliver, isLast) => {
      if (!isLast) return false;
      t.deepEqual(frozenAt(scene), batch);
      const restored = new ReplicatedState(target.queues, 1024);
      decodeImage(Buffer.concat(encodeImage(target.store.state)), restored);
      t.deepEqual(restored.relocations.dueFrom('g0'), batch);
      return false;
    });
    moved.push(...batch);
    t.deepEqual([...target.store.topics.keys()].toSorted(), moved.toSorted());
    if (batch.includes('small')) {
      const both = {
        ...commitOf('x', [], 'small'),
        sends: ['small', 'large'].map((topic) => sendGroup({ id: 'x', topic })),
      };
      t.like(await target.request((reply) => target.leader.run(commit, both, reply)), {
        code: 'CHANGE_PENDING',
      });
    }
  }
  t.deepEqual([await scene.bodies('large'), target.store.state.delayed.size], [['large'], 4100]);
});

test('a freeze is a lag cause, and a health problem once the target has been unresponsive for long', async (t) => {
  const scene = await Scene.open(t);
  const causes = async () => lagCauses(await scene.call(describeGroup, 'workers')).map(({ kind }) => kind);
  const problems = () => scene.source.leader.relocationSource.problems();
  await scene.receive();
  await scene.pass(11_000);
  await scene.freeze();
  t.deepEqual(await causes(), ['moving']);
  t.deepEqual(problems(), []);
  await scene.pass(11_000);
  const [problem = ''] = problems();
  t.regex(problem, /frozen topic orders and 1 other topic .* "g1" yet: no response/);
  t.regex(problemAdvice(problem), /target broker group has a leader/);
  await scene.round();
  t.false((await causes()).includes('moving'));
  t.deepEqual(problems(), []);
});
