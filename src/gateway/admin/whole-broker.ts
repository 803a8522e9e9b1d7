import { done, unknown, type Outcome } from '../../errors/outcome.ts';
import type { BusyClients } from '../../model/brokers.ts';
import { mergeDiagnostics, type Diagnostics } from '../../model/diagnostics.ts';
import { mergeBusyClients, type BusySample } from '../clients/busy-clients.ts';
import type { ClientListing } from '../clients/client-registry.ts';
import type { GatewayState } from '../gateway-state.ts';
import type { SiblingCall } from '../siblings.ts';

// An administrator's request reaches one process of a broker. These functions extend it to the clients and connections of all of them.

const listCall: SiblingCall<[], ClientListing> = { name: 'listClients' };
const disconnectCall: SiblingCall<[address: string], boolean> = { name: 'disconnect' };
const busyCall: SiblingCall<[], BusySample> = { name: 'busyClients' };
const diagnosticsCall: SiblingCall<[], Diagnostics | undefined> = { name: 'diagnostics' };

export function serveAdminCalls({ siblings, registry, connections, clients, local }: GatewayState): void {
  siblings.serve(listCall, () => registry.list());
  siblings.serve(disconnectCall, (address) => connections.close(address));
  siblings.serve(busyCall, () => clients.busy.sample());
  siblings.serve(diagnosticsCall, () => local.diagnostics?.());
}

export async function listClients({ siblings, registry }: GatewayState): Promise<ClientListing> {
  const { results, isComplete } = await siblings.ask(listCall);
  const listings = [registry.list(), ...results];
  return {
    records: listings.flatMap(({ records }) => records),
    isTruncated: !isComplete || listings.some(({ isTruncated }) => isTruncated),
    hasUnresponsiveWorker: !isComplete,
  };
}

/** Closes the connection from the client's host:port. Resolves to false if there is none. */
export async function disconnect(
  { siblings, connections }: GatewayState,
  address: string,
): Promise<Outcome<boolean>> {
  const existedHere = connections.close(address);
  const { results, isComplete } = await siblings.ask(disconnectCall, address);
  const existed = existedHere || results.includes(true);
  return existed || isComplete
    ? done(existed)
    : unknown('a gateway worker did not respond, and may still close the connection; list the clients again');
}

export async function busyClients({ siblings, clients }: GatewayState): Promise<BusyClients> {
  const { results, isComplete } = await siblings.ask(busyCall);
  const busy = mergeBusyClients([clients.busy.sample(), ...results]);
  // A drain must keep waiting while a worker's clients are unknown.
  return isComplete ? busy : { ...busy, count: Math.max(1, busy.count) };
}

export async function diagnostics({ siblings, local }: GatewayState): Promise<Diagnostics | undefined> {
  const { results } = await siblings.ask(diagnosticsCall);
  const own = local.diagnostics?.();
  return own && results.filter((other) => other !== undefined).reduce(mergeDiagnostics, own);
}
