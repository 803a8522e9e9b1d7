import type { Metadata } from '@grpc/grpc-js';
import { addressProblem } from '../net/address.ts';
import { routedBrokers, type ClusterView } from '../model/cluster.ts';

const key = 'flotilla-brokers';
const addressesMax = 9;

/**
 * Adds the client addresses of up to `addressesMax` brokers to a stream's response headers. The client falls back to those
 * addresses if it cannot reach its configured ones.
 */
export function advertiseBrokers(headers: Metadata, { groups }: ClusterView): void {
  const brokers = groups.flatMap(routedBrokers).slice(0, addressesMax);
  // A header may contain only printable ASCII.
  const addresses = brokers
    .map(({ clientAddress }) => clientAddress)
    .filter((address) => /^[!-~]+$/.test(address));
  if (addresses.length > 0) headers.set(key, addresses.join(' '));
}

export function brokersInHeaders(headers: Metadata): readonly string[] {
  const advertised = String(headers.get(key)[0] ?? '').split(' ', addressesMax);
  return advertised.filter((address) => addressProblem(address) === undefined);
}
