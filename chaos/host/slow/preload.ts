// The servers preload this module to simulate slow disks, CPUs and DNS, so that their own code needs no switch for them.
import dns from 'node:dns';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { isMainThread } from 'node:worker_threads';
import { domain, parseHostName, type Conditions, type Resource } from './conditions.ts';

const pollMs = 50;
const cpuPeriodMs = 20;
/** libuv runs at most two lookups at a time, and cannot cancel them. */
const lookupsMax = 2;

const { searchParams } = new URL(import.meta.url);
const parameter = (name: string): string => searchParams.get(name) ?? '';
const node = parameter('node');
let cached: { readonly conditions: Conditions; readonly untilMs: number } = { conditions: {}, untilMs: 0 };

/** Reads the file without a timer, because the log's writer thread does not run its event loop. */
function current(): Conditions {
  if (performance.now() >= cached.untilMs)
    cached = { conditions: readConditions(), untilMs: performance.now() + pollMs };
  return cached.conditions;
}

function readConditions(): Conditions {
  try {
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- only `Slowdowns` writes the file
    return JSON.parse(fs.readFileSync(parameter('conditions'), 'utf8')) as Conditions;
  } catch {
    // The file does not exist between these faults, and another fault may forbid opening it.
    return {};
  }
}

/** Records a delay as evidence, and returns it. */
function delayOf(resource: Resource, ms: number): number {
  if (ms < 1) return 0;
  fs.appendFileSync(parameter('journal'), `${resource} ${node} ${Math.round(ms)}\n`);
  return ms;
}

function block(ms: number): void {
  if (ms > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

/** Replaces a method with one that can call the original. */
function wrap(owner: object, name: string, wrapper: (call: () => unknown, args: unknown[]) => unknown): void {
  const original: unknown = Reflect.get(owner, name);
  if (typeof original !== 'function') throw new TypeError(`${name} is not a function`);
  const apply = (target: Function, self: unknown, args: unknown[]): unknown =>
    wrapper(() => Reflect.apply(target, self, args), args);
  Reflect.set(owner, name, new Proxy(original, { apply }));
}

async function slowDownDisk(): Promise<void> {
  const unsynced = new Map<unknown, number>();
  wrap(fs, 'writeSync', (write, [fd]) => {
    const bytes = write();
    if (current().diskBytesPerSecond !== undefined) unsynced.set(fd, (unsynced.get(fd) ?? 0) + Number(bytes));
    return bytes;
  });
  for (const name of ['fdatasyncSync', 'fsyncSync'])
    wrap(fs, name, (sync, [fd]) => {
      const { syncMs = 0, diskBytesPerSecond = Infinity } = current();
      block(delayOf('disk', syncMs + (1000 * (unsynced.get(fd) ?? 0)) / diskBytesPerSecond));
      unsynced.delete(fd);
      return sync();
    });
  // Node.js does not export the class of file handles.
  const handle = await fs.promises.open(process.execPath);
  wrap(Reflect.getPrototypeOf(handle) ?? {}, 'datasync', async (sync) => {
    const ms = delayOf('disk', current().syncMs ?? 0);
    if (ms > 0) await sleep(ms);
    return sync();
  });
  await handle.close();
}

/** Blocks the main thread whenever the process has used more than its share, as a cgroup's quota would. */
function slowDownCpu(): void {
  let [usage, sinceMs] = [process.cpuUsage(), performance.now()];
  setInterval(() => {
    const { cpuShare = Infinity } = current();
    const { user, system } = process.cpuUsage(usage);
    block(delayOf('cpu', (user + system) / 1000 / cpuShare - (performance.now() - sinceMs)));
    [usage, sinceMs] = [process.cpuUsage(), performance.now()];
  }, cpuPeriodMs).unref();
}

/** Resolves the brokers' names without the system's resolver. */
function simulateDns(): void {
  const waiting: (() => void)[] = [];
  let running = 0;
  async function resolve(broker: string, address: string): Promise<dns.LookupAddress> {
    if (running < lookupsMax) running += 1;
    else await new Promise<void>((start) => waiting.push(start));
    const { lookups = {} } = current();
    const { ms = 0, fails = false } = lookups[broker] ?? lookups['*'] ?? {};
    await sleep(delayOf('dns', ms));
    if (waiting.length === 0) running -= 1;
    waiting.shift()?.();
    if (fails) throw Object.assign(new Error(`getaddrinfo EAI_AGAIN ${broker}`), { code: 'EAI_AGAIN' });
    return { address, family: 4 };
  }
  const wantsAll = (options: unknown): boolean => Reflect.get(Object(options), 'all') === true;
  wrap(dns.promises, 'lookup', async (lookup, [host, options]) => {
    const name = parseHostName(String(host));
    if (name === undefined) return lookup();
    const found = await resolve(name.broker, name.address);
    return wantsAll(options) ? [found] : found;
  });
  wrap(dns, 'lookup', (lookup, [host, options, done = options]) => {
    const name = parseHostName(String(host));
    if (name === undefined || typeof done !== 'function') return lookup();
    const reply = (...args: unknown[]): void => void Reflect.apply(done, undefined, args);
    return void resolve(name.broker, name.address).then(
      (found) => (wantsAll(options) ? reply(null, [found]) : reply(null, found.address, found.family)),
      reply,
    );
  });
  // grpc-js looks for a service configuration in TXT records.
  wrap(dns.promises, 'resolveTxt', async (query, [host]) => (String(host).endsWith(domain) ? [] : query()));
}

simulateDns();
if (node.startsWith('broker-')) {
  await slowDownDisk();
  if (isMainThread) slowDownCpu();
}
syncBuiltinESMExports();
