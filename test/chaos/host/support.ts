import test, { type ExecutionContext } from 'ava';
import { lackingFaults, lackingNeeds } from '../../../chaos/host/capability.ts';
import { faultNeeds, type FaultName, type Need } from '../../../chaos/host/catalog.ts';
import { ChaosHost } from '../../../chaos/host/chaos-host.ts';
import { hostHas } from './host-facts.ts';
import type { Fault, InjectedFault } from '../../../chaos/host/fault.ts';

export const brokers = ['b0', 'b1', 'b2'];
const inCgroupV1: ReadonlySet<Need> = new Set(['io-limit', 'cpu-limit', 'memory-limit']);

/** Runs a test where the host supports its faults. Elsewhere skips it, and asserts that the harness names what is missing. */
export function hostTest(
  title: string,
  faults: readonly FaultName[],
  body: (t: ExecutionContext) => Promise<void>,
): void {
  needsTest(title, { wanted: faults.flatMap((name) => faultNeeds[name]), faults }, body);
}

/** Like `hostTest`, for a test that needs a host but injects no fault. */
export function needsTest(
  title: string,
  { wanted, faults = [] }: { readonly wanted: readonly Need[]; readonly faults?: readonly FaultName[] },
  body: (t: ExecutionContext) => Promise<void>,
): void {
  const absent = [...new Set(wanted)].filter((need) => !hostHas(need));
  const note = absent.every((need) => inCgroupV1.has(need))
    ? 'opt-in: run as root with cgroup v1'
    : `this host lacks ${absent.join(', ')}`;
  if (absent.length > 0) test.skip(`${title} (${note})`, body); // The title has the reason.
  test.serial(absent.length === 0 ? title : `the harness names what is missing for: ${title}`, async (t) => {
    t.timeout(60_000);
    const lacking = await lackingOnce(wanted);
    if (lacking.size === 0) return body(t);
    // A broken mechanism must not be mistaken for one that the host lacks.
    for (const [need, reason] of lacking)
      t.false(hostHas(need), `${need} is lacking on a host that has it: ${reason}`);
    const why = [...(await lackingFaults(faults)).values()].join();
    if (faults.length > 0)
      for (const [need, reason] of lacking) t.true(why.includes(`${need}: ${reason}`), why);
    t.log([...lacking].map(([need, reason]) => `this host lacks ${need}: ${reason}`).join('\n'));
  });
}

const lackingOf = new Map<string, Promise<ReadonlyMap<Need, string>>>();

async function lackingOnce(wanted: readonly Need[]): Promise<ReadonlyMap<Need, string>> {
  const known = lackingOf.get(wanted.join());
  if (known !== undefined) return known;
  const pending = lackingNeeds(wanted);
  lackingOf.set(wanted.join(), pending);
  return pending;
}

/** Shares one host among the tests of a file, and creates it on first use. */
export function sharedHost(prefix: string): () => Promise<ChaosHost> {
  const host = new ChaosHost(prefix, brokers);
  let created: Promise<AsyncDisposable> | undefined;
  test.after.always(async () => (await created)?.[Symbol.asyncDispose]());
  return async () => {
    created ??= host.create({ diskBytes: 16 << 20, waitMs: 50_000 });
    await created;
    return host;
  };
}

/** Injects a fault and asserts that it reports itself as effective. */
export async function injected(t: ExecutionContext, fault: Fault): Promise<InjectedFault> {
  const working = await fault.inject();
  const { effective, evidence } = await working.effect();
  t.true(effective, `${fault.name}: ${evidence}`);
  t.log(`${fault.name}: ${evidence}`);
  return working;
}
