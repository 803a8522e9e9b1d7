import { CuttableProxy } from '../../client/cuttable-proxy.ts';
import { clients } from '../../host/layout.ts';
import type { Lookup } from '../../host/slow/conditions.ts';
import type { Slowdowns } from '../../host/slow/slowdowns.ts';
import type { RelayedConnection, RelayRule } from '../../host/tcp/relays.ts';
import { faultOn, recoveryMs, settleMs, type Round } from '../round.ts';
import { waitForLeader } from '../watch/leadership.ts';
import { connectTo } from '../workloads/tenants/tenant.ts';
import { overloadRound, type Scene } from './overload-round.ts';
import { sdkServices } from './services.ts';

/** The needs of the rounds whose servers must simulate slow infrastructure, and must know each other by name. */
export const [slowdownsNeed, hostNamesNeed] = ['slowdowns', 'host-names'];

const sdkTimeoutMs = 10_000;
const slowLookup: Lookup = { ms: 2000 };
const hungLookup: Lookup = { ms: 10_000, fails: true };

/** Returns the run's slowdowns, which end with the scene at the latest. */
export function slowdownsOf({ deployment: { slowdowns }, resources }: Scene): Slowdowns {
  if (slowdowns === undefined) throw new Error('the servers were not started with simulated slowdowns');
  resources.defer(async () => slowdowns.clear());
  return slowdowns;
}

function slowSyncs(syncMs: number): Round {
  return overloadRound(
    { name: 'slow-disks', family: 'disk', needs: [slowdownsNeed], seconds: 12, servesWithinMs: sdkTimeoutMs },
    async (scene) => ({
      async inject() {
        const slowdowns = slowdownsOf(scene);
        const names = scene.brokers.map(({ name }) => name);
        await slowdowns.set({ syncMs });
        return { effect: async () => slowdowns.effectOn('disk', names), heal: async () => slowdowns.clear() };
      },
    }),
  );
}

export const slowDisks = slowSyncs(800);
/**
 * A small disk starts and deletes a segment every few seconds. A write group then takes up to seven syncs, and a send waits for two
 * write groups, which must fit in the 5 s timeout of the RocketMQ clients.
 */
export const slowSmallDisks = slowSyncs(300);

/** The leader dies and its name times out, while the other names are slow or fail too. It must rejoin while lookups are slow. */
export const slowDns = overloadRound(
  {
    name: 'slow-dns',
    family: 'network',
    needs: [slowdownsNeed, hostNamesNeed, 'kill'],
    brokersMin: 3,
    seconds: 10,
    servesWithinMs: sdkTimeoutMs,
  },
  async (scene) => ({
    async inject() {
      const { deployment, probe, random } = scene;
      const slowdowns = slowdownsOf(scene);
      const { name, term } = await waitForLeader(probe, { timeoutMs: settleMs });
      const others = random.pick([slowLookup, { ...slowLookup, fails: true }]);
      await slowdowns.set({ lookups: { '*': others, [name]: hungLookup } });
      const killed = await faultOn(scene, 'kill', name).inject();
      const leader = await waitForLeader(probe, { afterTerm: term, timeoutMs: settleMs });
      return {
        async effect() {
          const { effective, evidence } = await slowdowns.effectOn('dns', [leader.name]);
          const fate = others.fails === true ? 'failed' : 'were slow';
          return { effective, evidence: `${name} died, and the other names ${fate}; ${evidence}` };
        },
        async heal() {
          await slowdowns.set({ lookups: { '*': slowLookup } });
          await killed.heal();
          await deployment.ready({ name, timeoutMs: recoveryMs });
          await slowdowns.clear();
        },
      };
    },
  }),
);

/** A load balancer forgets the connections of an SDK client without resetting them. It accepts new connections. */
export const halfOpenClient = overloadRound(
  { name: 'half-open-client', family: 'network', seconds: 1 },
  async ({ brokers, random, resources, topic }) => {
    const broker = random.pick(brokers);
    const proxy = resources.use(await CuttableProxy.open(broker.clientAddress));
    const flotilla = connectTo([{ ...broker, clientAddress: proxy.address }]);
    resources.defer(async () => flotilla.close({ drainMs: 0 }));
    return {
      services: sdkServices(flotilla, topic, 'half-open SDK'),
      async inject() {
        const count = proxy.silence();
        const evidence = `${count} connections to ${broker.name} discard all bytes`;
        return { effect: async () => ({ effective: count > 0, evidence }), heal: async () => undefined };
      },
    };
  },
);

/** A firewall forgets the connections between brokers without resetting them. It lets new connections pass. */
export const halfOpenPeers = overloadRound(
  { name: 'half-open-peers', family: 'network', brokersMin: 3, seconds: 2 },
  async ({ deployment: { relays }, resources }) => ({
    async inject() {
      if (relays === undefined) throw new Error('half-open-peers needs the TCP relays');
      const forgotten = new Set(relays.connections);
      const stalled = new Set<RelayedConnection>();
      const rule: RelayRule = async ({ from, to, connection }) => {
        if (from === clients || to === clients || !forgotten.has(connection)) return;
        stalled.add(connection);
        await new Promise(() => undefined);
      };
      relays.rules.add(rule);
      resources.defer(() => {
        relays.rules.delete(rule);
        for (const connection of stalled) connection.reset();
      });
      return {
        effect: async () => ({
          effective: stalled.size > 0,
          evidence: `${stalled.size} connections between brokers discard all bytes`,
        }),
        heal: async () => undefined,
      };
    },
  }),
);
