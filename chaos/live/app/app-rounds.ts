import { setTimeout as sleep } from 'node:timers/promises';
import type { Family } from '../../history/families.ts';
import type { FaultEffect } from '../../host/fault.ts';
import type { Flow, RelayedConnection, RelayRule } from '../../host/tcp/relays.ts';
import { plural } from '../../report/format.ts';
import { beginFault, type Round, type RoundContext } from '../round.ts';
import type { Application } from './application.ts';
import { killAppFault } from './service.ts';

const lastsMs = 1_500;
const delayMs = 200;

function appRound(
  name: string,
  family: Family,
  inject: (application: Application) => Promise<FaultEffect>,
): Round {
  return {
    name,
    family,
    needs: [name],
    async run(context) {
      if (context.application === undefined) throw new Error(`the round ${name} needs an application`);
      const nemesis = beginFault(context, { name, family, hits: ['application'] });
      const effect = await inject(context.application);
      nemesis.ok(effect);
      context.log(`${name}: ${effect.effective ? '' : 'NO EFFECT, '}${effect.evidence}`);
    },
  };
}

export const killApp: Round = appRound(killAppFault, 'process', async ({ service }) => {
  const killed = service?.kill() ?? 0;
  return { effective: killed > 0, evidence: `killed ${plural(killed, 'process', 'processes')}` };
});

/** Records a kill that a broker has requested. It belongs to no round. */
export function recordAimedKill(context: Pick<RoundContext, 'recorder' | 'log'>): void {
  const { name, family } = killApp;
  const evidence = 'killed the application while an acknowledgement was withheld';
  beginFault(context, { name, family, hits: ['application'] }).ok({ effective: true, evidence });
  context.log(`${name}: ${evidence}`);
}

const cutConnections = appRound('cut-connections', 'network', async (application) => {
  const connections = application.connections();
  for (const connection of connections) connection.reset();
  return { effective: connections.length > 0, evidence: `reset ${plural(connections.length, 'connection')}` };
});

/** The brokers execute the requests, but the connections break before the responses arrive. */
const loseResponses = appRound('lose-responses', 'network', async (application) => {
  const bytes = await impair(application, async ({ connection }, healed) => {
    await healed;
    connection.reset();
  });
  return { effective: bytes > 0, evidence: `discarded at least ${plural(bytes, 'byte')} from the cluster` };
});

const slowResponses = appRound('slow-responses', 'network', async (application) => {
  const bytes = await impair(application, async () => sleep(delayMs));
  return { effective: bytes > 0, evidence: `delayed ${plural(bytes, 'byte')} by ${delayMs} ms` };
});

export const appRounds: readonly Round[] = [killApp, cutConnections, loseResponses, slowResponses];

/** Makes the chunks for the application wait for `before`, and returns their total size. */
async function impair(
  application: Application,
  before: (flow: Flow, healed: Promise<void>) => Promise<void>,
): Promise<number> {
  const isOwn = ownershipOf(application);
  const healed = sleep(lastsMs);
  let total = 0;
  const rule: RelayRule = async (flow, bytes) => {
    if (!flow.isResponse || !isOwn(flow.connection)) return;
    total += bytes;
    await before(flow, healed);
  };
  application.relays.rules.add(rule);
  await healed;
  application.relays.rules.delete(rule);
  return total;
}

/** Returns a predicate for the application's connections. It scans /proc again only when it sees a new connection. */
function ownershipOf(application: Application): (connection: RelayedConnection) => boolean {
  const known = new Map<RelayedConnection, boolean>();
  return (connection) => {
    if (!known.has(connection)) {
      const own = new Set(application.connections());
      for (const each of [connection, ...application.relays.connections]) known.set(each, own.has(each));
    }
    return known.get(connection) === true;
  };
}
