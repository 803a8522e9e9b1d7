import type { FaultName } from '../catalog.ts';
import type { FaultEffect, Fault } from '../fault.ts';
import type { HostNetwork } from './host-network.ts';
import { probeLink } from './probe-link.ts';
import type { Link } from './links.ts';
import type { LinkCounts, LinkSettings, PacketRelay } from './packet-relay.ts';

interface RelayFault {
  readonly name: FaultName;
  readonly settings: LinkSettings;
  /** @param counts returns the link's counters since the fault began */
  measure(counts: () => Promise<LinkCounts>, link: Link): Promise<FaultEffect>;
}

const measureTimeoutMs = 5000;

/** Delays every packet on the links by `delayMs` plus up to `jitterMs`, without reordering. */
export function delayLinks(
  { network, relay }: { network: HostNetwork; relay: PacketRelay },
  links: readonly Link[],
  { delayMs, jitterMs = 0 }: { delayMs: number; jitterMs?: number },
): Fault {
  return throughRelay(relay, links, {
    name: 'latency',
    settings: { delay: delayMs, jitter: jitterMs },
    async measure(_counts, link) {
      const { fastestMs } = await probeLink(network, link, { count: 1, timeoutMs: measureTimeoutMs });
      const effective = fastestMs !== undefined && fastestMs >= delayMs;
      return {
        effective,
        evidence: `a connection took ${fastestMs?.toFixed(1) ?? `more than ${measureTimeoutMs}`} ms`,
      };
    },
  });
}

/** Delays packets on the links by up to `jitterMs`, which reorders them. Effective only if the links have traffic. */
export function reorderPackets(relay: PacketRelay, links: readonly Link[], jitterMs: number): Fault {
  return throughRelay(relay, links, {
    name: 'reordering',
    settings: { jitter: jitterMs, reorder: 1 },
    async measure(counts) {
      const { overtaken, seen } = await counts();
      return { effective: overtaken > 0, evidence: `${overtaken} reorderings among ${seen} packets` };
    },
  });
}

/** Holds all packets on the links until the fault is healed, and then delivers them at once. */
export function stallLinks(
  { network, relay }: { network: HostNetwork; relay: PacketRelay },
  links: readonly Link[],
): Fault {
  return throughRelay(relay, links, {
    name: 'stall',
    settings: { hold: 1 },
    async measure(counts, link) {
      const deadline = performance.now() + measureTimeoutMs;
      for (;;) {
        await probeLink(network, link, { count: 1, timeoutMs: 20 });
        const { seen, delivered } = await counts();
        if (seen === 0 && performance.now() < deadline) continue;
        return {
          effective: seen > 0 && delivered === 0,
          evidence: `${delivered} of ${seen} packets arrived`,
        };
      }
    },
  });
}

/** Corrupts random bytes on the links in a way that TCP does not detect. Effective only if the links have traffic. */
export function damageLinks(relay: PacketRelay, links: readonly Link[], percent: number): Fault {
  return throughRelay(relay, links, {
    name: 'corruption',
    settings: { damage: Math.round(percent * 10) },
    async measure(counts) {
      const { damaged, seen } = await counts();
      return { effective: damaged > 0, evidence: `${damaged} of ${seen} packets damaged` };
    },
  });
}

/** Duplicates random packets on the links. Effective only if the links have traffic. */
export function copyPackets(relay: PacketRelay, links: readonly Link[], percent: number): Fault {
  return throughRelay(relay, links, {
    name: 'duplication',
    settings: { copy: Math.round(percent * 10) },
    async measure(counts) {
      const { copied, seen } = await counts();
      return { effective: copied > 0, evidence: `${copied} of ${seen} packets duplicated` };
    },
  });
}

function throughRelay(relay: PacketRelay, links: readonly Link[], fault: RelayFault): Fault {
  return {
    name: fault.name,
    async inject() {
      const led: Link[] = [];
      const heal = async (): Promise<void> => {
        await Promise.all(led.splice(0).map(async (link) => relay.release(link)));
      };
      const before = new Map<Link, LinkCounts>();
      try {
        for (const link of links) {
          before.set(link, await relay.counts(link));
          await relay.lead(link, fault.settings);
          led.push(link);
        }
      } catch (error) {
        await heal();
        throw error;
      }
      return { effect: async () => onEveryLink(relay, before, fault), heal };
    },
  };
}

async function onEveryLink(
  relay: PacketRelay,
  before: ReadonlyMap<Link, LinkCounts>,
  fault: RelayFault,
): Promise<FaultEffect> {
  const effects: FaultEffect[] = [];
  for (const [link, first] of before) {
    const counts = async (): Promise<LinkCounts> => since(first, await relay.counts(link));
    const { effective, evidence } = await fault.measure(counts, link);
    effects.push({ effective, evidence: `${link.from}>${link.to} ${evidence}` });
  }
  return {
    effective: effects.every(({ effective }) => effective),
    evidence: effects.map(({ evidence }) => evidence).join(', '),
  };
}

function since(before: LinkCounts, now: LinkCounts): LinkCounts {
  return {
    seen: now.seen - before.seen,
    delivered: now.delivered - before.delivered,
    copied: now.copied - before.copied,
    lost: now.lost - before.lost,
    damaged: now.damaged - before.damaged,
    overtaken: now.overtaken - before.overtaken,
    overflowed: now.overflowed - before.overflowed,
  };
}
