import test from 'ava';
import { onceReady } from '../../../src/gateway/view/once-ready.ts';
import { wantedMode, wantedPlacement, wantedSpread } from '../../../src/gateway/admin/wanted-groups.ts';
import type { BrokerGroupInfo, ClusterView } from '../../../src/model/cluster.ts';
import { placed } from '../../../src/model/placement.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { readyToGrow } from '../../../src/model/setting-checks.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { plain } from '../../store/support.ts';
import { groupInfo, within } from '../forward/harness.ts';

const topic = { ...plain, name: 't' };

test('while no broker group is known, topic creation fails as temporary, not as a typo', (t) => {
  const view = { clusterName: 'test', groups: [] };
  for (const wanted of [['all'], ['2'], ['g0', 'g1']])
    t.like(wantedPlacement(topic, wanted, { clock: systemClock, view }), {
      kind: 'refused',
      code: 'NO_LEADER',
    });
  t.deepEqual(wantedPlacement(topic, [], { clock: systemClock, view }), { kind: 'done', value: undefined });
  const known = { ...view, groups: [groupInfo([], undefined)] };
  t.like(wantedPlacement(topic, ['g0', 'g1'], { clock: systemClock, view: known }), {
    kind: 'refused',
    code: 'INVALID_ARGUMENT',
  });
});

function viewOf(...changes: readonly Partial<BrokerGroupInfo>[]): ClusterView {
  const broker = { name: 'b', clientAddress: 'a:1', peerAddress: 'a:2', live: true };
  const group = { term: 1, leader: 'b', brokers: [broker], topics: new Map(), format: dataFormats.spread };
  return {
    clusterName: 'test',
    groups: changes.map((change, at) => ({ ...group, name: `g${at}`, ...change })),
  };
}

test('a topic can be shared only while all brokers support placements', (t) => {
  const view = viewOf({}, {}, { format: dataFormats.packs });
  const message = /"g2" does not use data format 3 yet/;
  for (const outcome of [
    wantedPlacement(topic, ['g0', 'g1'], { clock: systemClock, view }),
    wantedSpread(topic, ['g0', 'g1'], view),
  ]) {
    t.like(outcome, { kind: 'refused', code: 'CHANGE_PENDING' });
    t.regex(outcome.kind === 'refused' ? outcome.message : '', message);
  }
});

test('a topic spread over all broker groups keeps that goal while only one exists', (t) => {
  const only = viewOf({ format: dataFormats.newest });
  t.like(wantedPlacement(topic, ['all'], { clock: systemClock, view: only }), {
    value: { groups: ['g0'], goal: ['all'] },
  });
  t.deepEqual(
    wantedPlacement(topic, ['all'], { clock: systemClock, view: viewOf({}) }),
    { kind: 'done', value: undefined },
    'not yet known',
  );
});

test('a mode can be set only for a known broker group, once all groups support modes', (t) => {
  const wanted = (name: string, mode: string, ...groups: readonly Partial<BrokerGroupInfo>[]) =>
    wantedMode({ name, mode }, viewOf(...groups));
  const format = dataFormats.moves;
  t.like(wanted('g1', 'draining', { format }, { format }), {
    kind: 'done',
    value: { name: 'g1', mode: 'draining', deleted: false },
  });
  for (const word of ['', 'drained', 'retired'])
    t.like(wanted('g1', word, { format }, { format }), { code: 'INVALID_ARGUMENT' }, word);
  t.like(wanted('g2', 'open', { format }, { format }), { code: 'INVALID_ARGUMENT' });
  t.like(wanted('g1', 'open', {}, { format }), { code: 'CHANGE_PENDING' });
  t.like(wanted('g1', 'open', { brokers: [], hasUnknownTopics: true }, { format }), {
    message: 'broker group "g0" has not reported its data format; check that its brokers are running',
  });
});

test('a topic is created as soon as newly started broker groups report their data format', async (t) => {
  let view = viewOf({}, { format: dataFormats.first });
  setTimeout(() => (view = viewOf({}, {})), 100);
  const check = () => wantedPlacement(topic, ['all'], { clock: systemClock, view });
  const placement = await onceReady(systemClock, check, within(60_000));
  t.is(placement.kind === 'done' && placement.value?.groups.length, 2);
  view = viewOf({}, { format: dataFormats.first });
  t.like(
    await onceReady(systemClock, check, within(200)),
    { code: 'CHANGE_PENDING' },
    'the caller gets a response in time',
  );
});

test('a topic for the only broker group that has started so far goes to no other', async (t) => {
  const format = dataFormats.first;
  let view = viewOf({ format });
  const check = (isLast: boolean) => wantedPlacement(topic, ['g0'], { clock: systemClock, view }, isLast);
  const creation = onceReady(systemClock, check, within(60_000));
  view = viewOf({}, {});
  t.like(await creation, { value: { groups: ['g0'] } });
  view = viewOf({ format });
  t.deepEqual(
    await onceReady(systemClock, check, within(200)),
    { kind: 'done', value: undefined },
    'an old one gets it',
  );
  view = viewOf({ format, leader: undefined });
  t.like(await onceReady(systemClock, check, within(200)), { code: 'NO_LEADER' });
});

test('selecting the broker groups that share an existing topic', (t) => {
  const all = wantedSpread(topic, ['all'], viewOf({}, {}, {}));
  t.is(all.kind === 'done' && all.value.count, 3);
  t.deepEqual(all.kind === 'done' && all.value.candidates.toSorted(), ['g0', 'g1', 'g2']);
  const format = dataFormats.newest;
  const chosen = wantedSpread(topic, ['2', 'g2', 'g1'], viewOf({ format }, { format }, { format }));
  t.like(chosen, { value: { count: 2, goal: ['2'] } });
  t.deepEqual(chosen.kind === 'done' && chosen.value.candidates.toSorted(), ['g1', 'g2']);
  const away = { leader: undefined };
  for (const wanted of [['all'], ['g1', 'g2'], ['3']])
    t.like(wantedSpread(topic, wanted, viewOf({}, {}, away)), { code: 'CHANGE_PENDING' }, wanted.join());
  const two = wantedSpread(topic, ['2'], viewOf({}, away, {}));
  t.deepEqual(two.kind === 'done' && two.value.candidates.toSorted(), ['g0', 'g2'], 'a number leaves it out');
  const topics = new Map([['t', { ...plain, name: 't', placement: placed(['g0', 'g1'], 1) }]]);
  t.like(wantedSpread(topic, ['1'], viewOf({ topics }, away, {})), {
    message: 'broker group "g1" has no leader',
  });
  for (const wanted of [[], ['0'], ['4'], ['g9'], ['1', 'g0', 'g1']])
    t.like(wantedSpread(topic, wanted, viewOf({}, {}, {})), { code: 'INVALID_ARGUMENT' }, wanted.join());
  t.like(wantedSpread(topic, ['all'], viewOf()), { code: 'NO_LEADER' });
});

test('no part of a new topic is placed in a broker group that does not run', (t) => {
  const format = dataFormats.newest;
  const broker = { name: 'b', clientAddress: 'a:1', peerAddress: 'a:2', live: true };
  const running = { ...groupInfo([], undefined), brokers: [broker], format };
  const silent = { ...groupInfo([], undefined, { name: 'g1' }), format };
  const view = { clusterName: 'test', groups: [running, silent] };
  for (const wanted of [['all'], ['2'], ['g0', 'g1']]) {
    const outcome = wantedPlacement(topic, wanted, { clock: systemClock, view });
    t.like(outcome, { kind: 'refused', code: 'NO_LEADER' });
    t.regex(outcome.kind === 'refused' ? outcome.message : '', /cluster forget g1/);
  }
  for (const wanted of [['1'], ['g0']])
    t.like(wantedPlacement(topic, wanted, { clock: systemClock, view }), {
      kind: 'done',
      value: { groups: ['g0'] },
    });
});

test('the queues of a shared FIFO topic can be multiplied while all its groups have a leader', (t) => {
  const { growth: format, moves } = dataFormats;
  const placement = placed(['g0', 'g1'], 1, 2);
  const fifo = { ...topic, type: 'FIFO', queues: 2, placement } as const;
  const refusal = (queues: number, ...groups: readonly Partial<BrokerGroupInfo>[]): string => {
    const outcome = readyToGrow(fifo, queues, viewOf(...groups));
    return outcome.kind === 'refused' ? `${outcome.code} ${outcome.message}` : outcome.kind;
  };
  t.is(refusal(6, { format }, { format }), 'done');
  t.is(refusal(6, { format }, { format }, { format, leader: undefined }), 'done', 'g2 has no part in it');
  t.regex(refusal(5, { format }, { format }), /INVALID_ARGUMENT .*a multiple of 2, such as 6$/);
  t.regex(refusal(6, { format }, { format, leader: undefined }), /CHANGE_PENDING .*"g1" has no leader/);
  t.regex(
    refusal(6, { format }, { format }, { format: moves }),
    /CHANGE_PENDING .*"g2" does not use data format 5/,
  );
});

test('broker groups share a FIFO topic by its queues, with data format 4', (t) => {
  const fifo = { ...topic, type: 'FIFO', queues: 2 } as const;
  const { spread, moves: format } = dataFormats;
  const [old, view] = [viewOf({ format }, { format: spread }), viewOf({ format }, { format }, { format })];
  for (const outcome of [
    wantedPlacement(fifo, ['all'], { clock: systemClock, view: old }),
    wantedSpread(fifo, ['all'], old),
  ]) {
    t.like(outcome, { kind: 'refused', code: 'CHANGE_PENDING' });
    t.regex(outcome.kind === 'refused' ? outcome.message : '', /"g1" does not use data format 4 yet/);
  }
  t.like(
    wantedPlacement(fifo, ['g0'], { clock: systemClock, view: old }),
    { kind: 'done' },
    'one broker group needs no more than before',
  );
  const all = wantedPlacement(fifo, ['all'], { clock: systemClock, view });
  t.deepEqual(all.kind === 'done' && all.value?.owners, [0, 1, 1, 1]);
  for (const wanted of [['3'], ['g0', 'g1', 'g2']])
    for (const outcome of [
      wantedPlacement(fifo, wanted, { clock: systemClock, view }),
      wantedSpread(fifo, wanted, view),
    ])
      t.like(outcome, { kind: 'refused', code: 'INVALID_ARGUMENT' }, wanted.join());
});

test('every broker group of a new FIFO topic owns a queue', (t) => {
  const format = dataFormats.newest;
  const view = viewOf({ format }, { format }, { format });
  const fifo = { ...topic, type: 'FIFO', queues: 2 } as const;
  for (const wanted of [['g0', 'g1', 'g2'], ['3']])
    t.like(wantedPlacement(fifo, wanted, { clock: systemClock, view }), {
      kind: 'refused',
      code: 'INVALID_ARGUMENT',
    });
  t.like(wantedPlacement(fifo, ['all'], { clock: systemClock, view }), { value: { owners: [0, 1, 1, 1] } });
});
