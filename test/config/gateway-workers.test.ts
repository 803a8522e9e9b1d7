import test from 'ava';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { availableCores } from '../../src/config/cpu-limit.ts';
import {
  autoWorkers,
  autoWorkersText,
  resolveWorkers,
  thisMachine,
} from '../../src/config/gateway-workers.ts';
import { namesrvKeys } from '../../src/config/keys.ts';
import { resolve } from '../../src/config/resolve.ts';
import { heapGrowthBytes } from '../../src/net/memory/heap.ts';

const GiB = 2 ** 30;
const members = ['a=127.0.0.1:10912,127.0.0.1:10911'];
const flags = { cluster: 'demo', group: 'g0', name: 'a', dataDir: '/data', members };
const workersOf = (env: Record<string, string>, ...sets: string[]): number | undefined =>
  resolveBrokerConfig({ env, flags, sets }).gatewayWorkers;
const coresWith = (files: Record<string, string>): number => availableCores(32, (path) => files[path] ?? '');

test('gateway.workers is 0 by default, and takes a number up to 64 or auto', (t) => {
  t.is(workersOf({}), 0);
  t.is(workersOf({}, 'gateway.workers=64'), 64);
  t.is(workersOf({}, 'gateway.workers=Auto'), autoWorkers(thisMachine()));
  for (const value of ['65', '-1', '1.5', 'many'])
    t.throws(() => workersOf({}, `gateway.workers=${value}`), {
      message: /expected auto, or a whole number from 0 to 64/,
    });
});

test('a broker reads both spellings of the variable, and a NameServer ignores them', (t) => {
  for (const name of ['FLOTILLA_GATEWAY__WORKERS', 'FLOTILLA_GATEWAY_WORKERS']) {
    const env = { [name]: '2' };
    t.is(workersOf(env), 2);
    resolve(namesrvKeys, { env, flags: { cluster: 'demo' }, onWarning: (warning) => t.fail(warning) });
  }
});

test('auto is 0 below four cores, and otherwise half of the cores, at most 8', (t) => {
  const workers = [1, 3.9, 4, 7, 16, 96].map((cores) => autoWorkers({ cores, memoryBytes: 64 * GiB }));
  t.deepEqual(workers, [0, 0, 2, 3, 8, 8]);
});

test('auto leaves memory for the core and the budget', (t) => {
  const workers = [0.5, 1, 2, 3].map((size) => autoWorkers({ cores: 64, memoryBytes: size * GiB }));
  t.deepEqual(workers, [0, 0, 3, 7]);
  t.is(autoWorkers({ cores: 64, memoryBytes: 3 * GiB, budgetBytes: 2 * GiB }), 1);
});

test('auto explains the number that it chose', (t) => {
  const memoryBytes = 64 * GiB;
  const machines = [
    { cores: 2, memoryBytes },
    { cores: 6, memoryBytes },
    { cores: 64, memoryBytes: 3 * GiB, budgetBytes: 2 * GiB },
    { cores: 6, memoryBytes, platform: 'win32' },
  ] as const;
  t.deepEqual(
    machines.map((machine) => autoWorkersText(machine)),
    [
      'gateway.workers: auto starts 0 workers, because it needs at least 4 cores, and the broker may use 2',
      "gateway.workers: auto starts 3 workers, because it uses half of the broker's 6 cores, up to 8",
      'gateway.workers: auto starts 1 worker, because no more fit in 3GiB of memory',
      'gateway.workers: auto starts 0 workers, because workers are not supported on Windows',
    ],
  );
  const texts = ['auto', '0'].map(
    (value) => resolveBrokerConfig({ env: {}, flags, sets: [`gateway.workers=${value}`] }).autoWorkersText,
  );
  t.deepEqual(texts, [autoWorkersText(thisMachine()), undefined]);
});

test('the heaps of a core and its workers may together grow by an eighth of the memory', (t) => {
  const growth = [0, 1, 3, 7].map((workers) => heapGrowthBytes(2 * GiB, workers) / 2 ** 20);
  t.deepEqual(growth, [128, 128, 64, 32]);
});

test('on Windows, auto is 0 and a number of workers is an error', (t) => {
  const machine = { cores: 16, memoryBytes: 64 * GiB, platform: 'win32' } as const;
  t.is(resolveWorkers('auto', machine), 0);
  t.is(resolveWorkers(0, machine), 0);
  t.throws(() => resolveWorkers(1, machine), { code: 'CONFIG_INVALID', message: /not supported on Windows/ });
});

test('a number of workers that does not fit the memory is kept, with a warning', (t) => {
  const warnings: string[] = [];
  const machine = { cores: 2, memoryBytes: 2 * GiB };
  for (const workers of [0, 3, 4])
    t.is(
      resolveWorkers(workers, machine, (warning) => void warnings.push(warning)),
      workers,
    );
  t.is(warnings.length, 1);
  t.regex(warnings.join(''), /^gateway\.workers: 4 is more than the 3 that fit in 2GiB of memory/);
});

test('the cores are limited by the affinity mask and the smallest quota of cgroup v2', (t) => {
  t.is(coresWith({}), 32);
  const self = { '/proc/self/cgroup': '0::/pod/broker\n' };
  t.is(coresWith({ ...self, '/sys/fs/cgroup/pod/broker/cpu.max': 'max 100000\n' }), 32);
  t.is(coresWith({ ...self, '/sys/fs/cgroup/pod/broker/cpu.max': '6400000 100000\n' }), 32);
  t.is(
    coresWith({
      ...self,
      '/sys/fs/cgroup/pod/broker/cpu.max': '800000 100000\n',
      '/sys/fs/cgroup/pod/cpu.max': '250000 100000\n',
    }),
    2.5,
  );
});

test('the cores are limited by the quota of cgroup v1, which a container mounts as the root', (t) => {
  const files = {
    '/proc/self/cgroup': '5:cpuset:/other\n4:cpu,cpuacct:/docker/abc\n0::/\n',
    '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '50000\n',
  };
  t.is(coresWith({ ...files, '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '300000\n' }), 6);
  t.is(coresWith({ ...files, '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '-1\n' }), 32);
});
