import { status, type Client } from '@grpc/grpc-js';
import { done, refused, type Outcome } from '../errors/outcome.ts';
import type { CallLimits } from '../gateway/call-limits.ts';
import type { ClientListing } from '../gateway/clients/client-registry.ts';
import type { NameServerClients } from '../gateway/gateway-state.ts';
import { openClient } from '../net/channel.ts';
import { connectionFault } from '../net/connected.ts';
import type { Dialer } from '../net/dialer.ts';
import { adminMethod, encodeAdminRequest } from '../proto/admin-codec.ts';

const connectMs = 400;
const reconnects = { 'grpc.initial_reconnect_backoff_ms': 50, 'grpc.max_reconnect_backoff_ms': 500 };
const method = adminMethod<ClientListing>('ListClients');

/**
 * Fetches the client lists of this broker's NameServers. The broker does this on behalf of the user, because a user outside the
 * cluster's network cannot connect to the NameServers.
 */
export class NameServerClientLists implements NameServerClients, Disposable {
  readonly addresses: readonly string[];
  readonly #dialer: Dialer;
  readonly #clients = new Map<string, Client>();

  /** @param dialer signs the calls as an administrator */
  constructor(addresses: readonly string[], dialer: Dialer) {
    this.addresses = addresses;
    this.#dialer = dialer;
  }

  async list(address: string, { deadlineMs }: CallLimits): Promise<Outcome<ClientListing>> {
    if (!this.addresses.includes(address))
      return refused('INVALID_ARGUMENT', 'the address is not one of the NameServers of this broker');
    const deadline = Date.now() + deadlineMs - performance.now();
    const client = this.#clients.get(address) ?? openClient(address, this.#dialer.credentials, reconnects);
    this.#clients.set(address, client);
    const fault = await connectionFault(client, Math.min(deadline, Date.now() + connectMs));
    if (fault !== undefined) return refused('UNREACHABLE', `${address}: ${fault}`);
    return new Promise((resolve) => {
      client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        encodeAdminRequest('ListClients', {}),
        this.#dialer.metadata(),
        { deadline },
        (error, listing) => {
          const code = error?.code === status.UNIMPLEMENTED ? 'UNSUPPORTED' : 'UNREACHABLE';
          resolve(listing === undefined ? refused(code, `${address}: ${error?.details}`) : done(listing));
        },
      );
    });
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients.values()) client.close();
  }
}
