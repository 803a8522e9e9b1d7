import { status } from '@grpc/grpc-js';
import { done, mapDone, refused, unknown, type Outcome } from '../errors/outcome.ts';
import type { CallLimits } from '../gateway/call-limits.ts';
import type { ClientListing } from '../gateway/clients/client-registry.ts';
import type { NameServerClients } from '../gateway/gateway-state.ts';
import { openClient } from '../net/channel.ts';
import type { Dialer } from '../net/dialer.ts';
import { grpcDeadline } from '../net/grpc-deadline.ts';
import { ReusedClient } from '../net/reused-client.ts';
import { adminMethod, encodeAdminRequest, type AdminRequest } from '../proto/admin-codec.ts';
import type { Clock } from '../runtime/clock.ts';

const connectMs = 400;
const reconnects = { 'grpc.initial_reconnect_backoff_ms': 50, 'grpc.max_reconnect_backoff_ms': 500 };

/**
 * Lists and disconnects the clients of this broker's NameServers. The broker does this on behalf of the user, because a user outside the
 * cluster's network cannot connect to the NameServers.
 */
export class NameServerClientLists implements NameServerClients, Disposable {
  readonly #clock: Clock;
  readonly #addresses: () => readonly string[];
  readonly #dialer: Dialer;
  readonly #clients = new Map<string, ReusedClient>();

  /** @param dialer signs the calls as an administrator */
  constructor(clock: Clock, addresses: () => readonly string[], dialer: Dialer) {
    this.#clock = clock;
    this.#addresses = addresses;
    this.#dialer = dialer;
  }

  get addresses(): readonly string[] {
    return this.#addresses();
  }

  async list(address: string, limits: CallLimits): Promise<Outcome<ClientListing>> {
    const outcome = await this.#call<ClientListing>(address, 'ListClients', {}, limits);
    return outcome.kind === 'unknown' ? refused('UNREACHABLE', outcome.message) : outcome;
  }

  async disconnect(nameServer: string, address: string, limits: CallLimits): Promise<Outcome<boolean>> {
    const outcome = await this.#call<{ existed: boolean }>(nameServer, 'Disconnect', { address }, limits);
    return mapDone(outcome, ({ existed }) => existed);
  }

  async #call<Res extends object>(
    address: string,
    name: 'ListClients' | 'Disconnect',
    request: AdminRequest<'ListClients' | 'Disconnect'>,
    { deadlineMs }: CallLimits,
  ): Promise<Outcome<Res>> {
    const method = adminMethod<Res>(name);
    if (!this.addresses.includes(address))
      return refused('INVALID_ARGUMENT', 'the address is not one of the NameServers of this broker');
    this.#closeExcept(this.addresses);
    const deadline = grpcDeadline(deadlineMs - this.#clock.monotonicMs());
    const client =
      this.#clients.get(address) ??
      new ReusedClient(() => openClient(address, this.#dialer.credentials, reconnects));
    this.#clients.set(address, client);
    const fault = await client.problem(Math.min(deadline, grpcDeadline(connectMs)));
    if (fault !== undefined) return refused('UNREACHABLE', `${address}: ${fault}`);
    return new Promise((resolve) => {
      client.call((current) =>
        current.makeUnaryRequest(
          method.path,
          method.requestSerialize,
          method.responseDeserialize,
          encodeAdminRequest(name, request),
          this.#dialer.metadata(),
          { deadline },
          (error, response) => {
            const text = `${address}: ${error?.details}`;
            if (response !== undefined) resolve(done(response));
            else resolve(error?.code === status.UNIMPLEMENTED ? refused('UNSUPPORTED', text) : unknown(text));
          },
        ),
      );
    });
  }

  [Symbol.dispose](): void {
    this.#closeExcept([]);
  }

  #closeExcept(kept: readonly string[]): void {
    for (const [address, client] of this.#clients) {
      if (kept.includes(address)) continue;
      client.close();
      this.#clients.delete(address);
    }
  }
}
