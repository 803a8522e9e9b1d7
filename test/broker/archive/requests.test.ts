import test from 'ava';
import { keysOf, problemsOf, Scenario } from './scenario.ts';

test('an idle leader rarely writes its head, but repairs it, responds to a probe and is fenced', async (t) => {
  const scenario = await Scenario.start(1000, { bodyBytes: 100, pauseMs: 300, segmentBytes: 1024 * 1024 });
  const { requests, bucket, cluster, leader } = scenario;
  const count = async (seconds: number): Promise<typeof requests> => {
    Object.assign(requests, { put: 0, get: 0, list: 0, delete: 0 });
    await scenario.pass(seconds * 1000);
    return { ...requests };
  };
  /** Compares the requests with the daily figures in docs/reference/recovery.md. */
  const expectDaily = async (seconds: number, documented: Omit<typeof requests, 'delete'>): Promise<void> => {
    const counted = await count(seconds);
    for (const kind of ['put', 'get', 'list'] as const) {
      const daily = (counted[kind] * 86_400) / seconds;
      t.true(Math.abs(daily / documented[kind] - 1) < 0.15, `${daily} ${kind} requests a day`);
    }
  };
  await scenario.pass(15_000);
  await expectDaily(60, { put: 100_000, get: 370_000, list: 58_000 });
  await scenario.fill(0);
  await scenario.pass(300_000);
  await expectDaily(300, { put: 288, get: 190_000, list: 48_000 });
  t.deepEqual(cluster.nodes.map(problemsOf), ['', '', '']);

  const heads = keysOf(bucket, '/head');
  const beside = (name: string): string[] => heads.map((key) => key.replace(/head$/, name));
  scenario.spoil(heads);
  t.like(await count(20), { put: 1 });
  t.deepEqual(await scenario.verify(), []);

  scenario.spoil(beside('wakeup'), Buffer.from('token'));
  for (let round = 0; round < 3; round++) t.like(await count(10), { put: 1 });

  scenario.spoil(beside('superseded'), Buffer.from('other'));
  await scenario.until(() => leader.session === undefined, 11_000);
});
