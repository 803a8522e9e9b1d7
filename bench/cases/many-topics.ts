import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchCase } from '../support/case.ts';
import { FakeFleet, type FleetSize } from '../support/fake-fleet.ts';
import { processTraffic, processUse } from '../support/proc.ts';
import type { CaseResult, Numbers } from '../support/result.ts';

const sizes: readonly FleetSize[] = [
  { topics: 1_000, groups: 10 },
  { topics: 10_000, groups: 10 },
  { topics: 1_000, groups: 30 },
  { topics: 10_000, groups: 30 },
];
const settleMs = 3_000;
const changes = 10;
const routes = 200;
const routesInFlight = 4;

/** Measures a NameServer's resource usage at four cluster sizes, to show how it grows with topics and with broker groups. */
export const manyTopics: BenchCase = {
  name: 'many-topics',
  title: 'a NameServer with up to 90 brokers, whose groups share up to 10,000 topics',
  onDemand: true,
  async run({ cluster, measureMs }, { log }) {
    const results: CaseResult[] = [];
    for (const size of sizes) {
      const name = `topics-${size.topics}-groups-${size.groups}`;
      const title = `${size.topics} topics, ${size.groups} broker groups`;
      log(`  ${title}`);
      const startedAt = performance.now();
      await using fleet = await FakeFleet.start(size, cluster.dataDir);
      const startup = {
        'gathered s': (performance.now() - startedAt) / 1000,
        'gathered CPU s': processUse(fleet.pid).cpuMicros / 1e6,
        'gathered in MiB': processTraffic(fleet.pid).readBytes / 2 ** 20,
        'gathered out MiB': processTraffic(fleet.pid).writtenBytes / 2 ** 20,
        'view MiB': (await fleet.watch()) / 2 ** 20,
      };
      results.push({
        name,
        title,
        numbers: { ...startup, ...(await measure(fleet, measureMs)) },
        targets: [],
      });
    }
    return results;
  },
};

async function measure(fleet: FakeFleet, measureMs: number): Promise<Numbers> {
  await sleep(settleMs);
  const idle = await useOf(fleet, () => sleep(measureMs));
  const changing = await useOf(fleet, async () => {
    for (let change = 0; change < changes; change++) {
      fleet.change(change);
      await sleep(measureMs / changes);
    }
  });
  let routeBytes = 0;
  const routing = await useOf(fleet, async () => {
    let requested = 0;
    const requestRoutes = async (): Promise<void> => {
      while (requested < routes) routeBytes = await fleet.route(requested++);
    };
    await Promise.all(Array.from({ length: routesInFlight }, requestRoutes));
  });
  const more = (use: Use, key: keyof Use): number => use[key] - (idle[key] * use.ms) / idle.ms;
  return {
    'RSS MiB': processUse(fleet.pid).rssBytes / 2 ** 20,
    'idle CPU %': idle.cpuMicros / idle.ms / 10,
    'idle in KiB/s': idle.readBytes / 1.024 / idle.ms,
    'idle out KiB/s': idle.writtenBytes / 1.024 / idle.ms,
    'change CPU ms': more(changing, 'cpuMicros') / 1000 / changes,
    'change in KiB': more(changing, 'readBytes') / 1024 / changes,
    'change out KiB': more(changing, 'writtenBytes') / 1024 / changes,
    'route CPU us': more(routing, 'cpuMicros') / routes,
    'route KiB': routeBytes / 1024,
  };
}

interface Use {
  readonly ms: number;
  readonly cpuMicros: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
}

/** Returns the resources that the NameServer uses while `work` runs. */
async function useOf({ pid }: FakeFleet, work: () => Promise<void>): Promise<Use> {
  const [startedAt, cpu, traffic] = [performance.now(), processUse(pid).cpuMicros, processTraffic(pid)];
  await work();
  const after = processTraffic(pid);
  return {
    ms: performance.now() - startedAt,
    cpuMicros: processUse(pid).cpuMicros - cpu,
    readBytes: after.readBytes - traffic.readBytes,
    writtenBytes: after.writtenBytes - traffic.writtenBytes,
  };
}
