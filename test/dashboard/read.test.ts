import test from 'ava';
import { listQuery, paged, sorted } from '../../src/dashboard/read/listing.ts';
import { readNode } from '../../src/dashboard/read/node.ts';
import { Traffic } from '../../src/dashboard/read/traffic.ts';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import type { TopicTotal } from '../../src/model/topics.ts';

interface Row {
  readonly name: string;
  readonly lag: number | undefined;
}
const rows: readonly Row[] = Array.from({ length: 2000 }, (_, at) => ({
  name: `topic-${at}`,
  lag: at % 500 === 7 ? undefined : at % 100,
}));
const options = {
  keys: { lag: (row: Row) => row.lag, name: (row: Row) => row.name },
  name: (row: Row) => row.name,
};

test('2,000 rows are searched, sorted and paginated, and unknown values always sort last', async (t) => {
  const query = (text: string): Parameters<typeof sorted>[1] => listQuery(new URLSearchParams(text), 'name');
  const down = await sorted(rows, query('sort=-lag'), options);
  t.deepEqual(
    [down[0]?.lag, down[0]?.name, down.at(-5)?.lag, down.at(-1)?.lag],
    [99, 'topic-1099', 0, undefined],
  );
  t.deepEqual(
    [
      (await sorted(rows, query('sort=lag'), options))[0]?.lag,
      (await sorted(rows, query('sort=lag'), options)).at(-1)?.lag,
    ],
    [0, undefined],
  );
  t.is((await sorted(rows, query('find=TOPIC-199'), options)).length, 11);
  t.is((await sorted(rows, query('sort=constructor'), options)).length, 2000);
  const last = paged(down, query('page=999').page);
  t.deepEqual([last.page, last.pages, last.total, last.rows.length], [40, 40, 2000, 50]);
  t.deepEqual([paged([], 3).page, query('page=-1').page, query('page=x').page], [1, 1, 1]);
});

test('rates need two responses, so the first one and a silent leader give none', async (t) => {
  let nowMs = 0;
  const responses: (readonly TopicTotal[] | undefined)[] = [
    [{ name: 'orders', sent: 1000, stored: 500, groups: [{ group: 'billing', lag: 100 }] }],
    [
      {
        name: 'orders',
        sent: 1500,
        stored: 900,
        groups: [
          { group: 'billing', lag: 50 },
          { group: 'new', lag: 900 },
        ],
      },
    ],
    undefined,
  ];
  const traffic = new Traffic(
    () =>
      Promise.resolve(responses.shift()).then((response) => response ?? Promise.reject(new Error('silent'))),
    () => nowMs,
  );
  t.deepEqual((await traffic.of('g0'))?.get('orders'), {
    stored: 500,
    inRate: undefined,
    groups: [{ group: 'billing', lag: 100, outRate: undefined }],
  });
  await traffic.of('g0');
  t.is(responses.length, 2, 'all pages share a cached response');
  nowMs = 5000;
  t.deepEqual((await traffic.of('g0'))?.get('orders'), {
    stored: 900,
    inRate: 100,
    groups: [
      { group: 'new', lag: 900, outRate: undefined },
      { group: 'billing', lag: 50, outRate: 110 },
    ],
  });
  nowMs = 10_000;
  t.is(await traffic.of('g0'), undefined);
});

test('a slow leader keeps its last numbers until it misses three polls in a row', async (t) => {
  let nowMs = 0;
  let isBusy = false;
  const traffic = new Traffic(
    () =>
      isBusy
        ? Promise.reject(new FlotillaError('UNREACHABLE', 'no answer'))
        : Promise.resolve([{ name: 'orders', sent: 9, stored: 7, groups: [] }]),
    () => nowMs,
  );
  const stored = async (): Promise<number | undefined> => {
    nowMs += 5000;
    return (await traffic.of('g0'))?.get('orders')?.stored;
  };
  t.is(await stored(), 7);
  isBusy = true;
  t.deepEqual([await stored(), await stored(), await stored()], [7, 7, undefined]);
  isBusy = false;
  t.is(await stored(), 7);
  isBusy = true;
  t.is(await stored(), 7, 'the count restarts');
});

test('a topic that is new in a broker group has a rate from the second response on', async (t) => {
  let nowMs = 0;
  const traffic = new Traffic(
    () => Promise.resolve(nowMs === 0 ? [] : [{ name: 'orders', sent: nowMs, stored: 0, groups: [] }]),
    () => nowMs,
  );
  const rates = [];
  for (nowMs of [0, 2000, 4000]) rates.push((await traffic.of('g0'))?.get('orders')?.inRate);
  t.deepEqual(rates, [undefined, undefined, 1000]);
});

test('only administrators see the metrics that have labels', async (t) => {
  const process = {
    name: 'a',
    checks: { live: [], ready: [], startup: [] },
    settings: () => [],
    metrics: () => 'process_open_fds 9\nlag{topic="salaries"} 1\n',
    logLines: undefined,
  };
  const namesFor = async (isAdministrator: boolean): Promise<string[]> =>
    (await readNode(process, { user: 'bob', isAdministrator, mayChange: false })).readings.map(
      ({ name }) => name,
    );
  t.deepEqual(await namesFor(true), ['process_open_fds', 'lag']);
  t.deepEqual(await namesFor(false), ['process_open_fds']);
});
