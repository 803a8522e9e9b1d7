import { done, mapDone, unknown, type Outcome, type Refusal } from '../../errors/outcome.ts';
import {
  unconfirmedReply,
  type ClassicClient,
  type ClassicConsumer,
  type ClientCall,
  type ClientQuery,
} from '../../model/classic/clients.ts';
import type { ClassicContent } from '../../model/classic/content.ts';
import { classicRecord } from '../../model/classic/record.ts';
import { clientIdOf, clientKey } from '../../model/identity/client-key.ts';
import {
  authorize,
  authorizeAdministrator,
  authorizeMessaging,
  maySeeGroup,
  type Rights,
} from '../access/rights.ts';
import type { CallLimits } from '../call-limits.ts';
import type { GatewayState } from '../gateway-state.ts';
import { callClient, listClients, signOff } from '../operations/classic-clients.ts';
import { validated } from '../validate/rejected.ts';
import { authorizeReading, checkClassicId } from './access.ts';
import type { ClientPeer } from './client-reporter.ts';
import { checkSend, uniqueKey } from './prepare.ts';

/** Registers classic clients with one broker group, lists them, and sends requests to them. */
export class ClassicMembers {
  readonly #state: GatewayState;
  readonly #rights: Rights;
  readonly #brokerGroup: string;

  constructor(state: GatewayState, rights: Rights, brokerGroup: string) {
    this.#state = state;
    this.#rights = rights;
    this.#brokerGroup = brokerGroup;
  }

  /**
   * Registers or updates the client of a connection. A consumer that lacks a right is left out, because it would take queues that
   * it cannot read. The client's other consumers and producers are still registered, and the result is the refusal.
   */
  async register(peer: ClientPeer, client: ClassicClient): Promise<Refusal | undefined> {
    const invalid = checkClassicId(client.clientId);
    if (invalid !== undefined) return invalid;
    const clientId = clientKey(this.#rights.user, client.clientId);
    const refusals = client.consumers.map((consumer) => this.#authorize(consumer));
    const consumers = client.consumers.filter((_, at) => refusals[at] === undefined);
    const { reporter } = this.#state.classic.of(this.#brokerGroup);
    return (
      (await reporter.register(peer, { ...client, clientId, consumers }, this.#rights)) ??
      refusals.find((one) => one !== undefined)
    );
  }

  #authorize({ group, subscriptions }: ClassicConsumer): Refusal | undefined {
    const refusals = subscriptions.map(({ topic }) => authorizeReading(this.#rights, topic));
    return authorize(this.#rights, 'sub', 'group', group) ?? refusals.find((one) => one !== undefined);
  }

  /** Removes the client of a connection that has closed. */
  remove(peer: ClientPeer): void {
    this.#state.classic.of(this.#brokerGroup).reporter.remove(peer);
  }

  /** Stores a stopped consumer's last offsets. If it was the group's last classic consumer, gRPC consumers take over at once. */
  async signOff(
    consumer: { readonly group: string; readonly clientId: string },
    limits: CallLimits,
  ): Promise<Outcome<null>> {
    const refusal = authorize(this.#rights, 'sub', 'group', consumer.group);
    if (refusal !== undefined) return refusal;
    await this.#state.classic.flushOffsets(this.#brokerGroup, limits);
    return this.#state.backend.call(signOff, { ...consumer, brokerGroup: this.#brokerGroup }, limits);
  }

  /**
   * Lists the clients of a consumer group or producer group that the broker group knows, each client id once. Producer groups have
   * no access rules, so only an administrator may list their clients.
   */
  async list(query: ClientQuery, limits: CallLimits): Promise<Outcome<readonly ClassicClient[]>> {
    const isOfAdministrator = query.role === 'producer' || query.group === '';
    const refusal = isOfAdministrator
      ? authorizeAdministrator(this.#rights)
      : authorize(this.#rights, ['sub', 'admin'], 'group', query.group);
    const clients = refusal ?? (await this.#listWithKeys(query, limits));
    return mapDone(clients, (all) =>
      all.map((client) => ({
        ...client,
        clientId: clientIdOf(client.clientId),
        consumers: client.consumers.filter(({ group }) => maySeeGroup(this.#rights, group)),
      })),
    );
  }

  #listWithKeys(query: ClientQuery, limits: CallLimits): Promise<Outcome<readonly ClassicClient[]>> {
    return this.#state.backend.call(listClients, { ...query, brokerGroup: this.#brokerGroup }, limits);
  }

  /**
   * Delivers a reply to the client that sent a request, without storing the reply. A right on any topic suffices, because only the
   * consumers of the request know its correlation id. Resolves to false if the client is not connected.
   * @param to the request's return address
   */
  async reply(to: string, content: ClassicContent, limits: CallLimits): Promise<Outcome<boolean>> {
    const { wallMs, delayMsMax } = this.#state;
    const handling = { type: 'NORMAL' } as const;
    const checked =
      authorizeMessaging(this.#rights) ??
      validated(() => checkSend({ content, handling }, { nowMs: wallMs(), delayMsMax }));
    if (checked.kind !== 'done') return checked;
    const payload = classicRecord(content, handling, uniqueKey());
    const outcome = await this.#call({ kind: 'reply', to, payload }, limits);
    if (outcome.kind === 'done' && outcome.value?.equals(unconfirmedReply) === true)
      return unknown(`client ${clientIdOf(to)} did not confirm the reply`);
    return mapDone(outcome, (response) => response !== null);
  }

  /**
   * Sends an administration tool's request to a consumer, and resolves to the consumer's response. Resolves to null if the
   * consumer is not connected. Requires the right `admin` on the consumer group.
   */
  async callConsumer(
    { group, clientId }: { readonly group: string; readonly clientId: string },
    payload: Buffer,
    limits: CallLimits,
  ): Promise<Outcome<Buffer | null>> {
    const members =
      authorize(this.#rights, 'admin', 'group', group) ??
      (await this.#listWithKeys({ role: 'consumer', group }, limits));
    if (members.kind !== 'done') return members;
    const to = members.value.find((member) => clientIdOf(member.clientId) === clientId)?.clientId;
    return to === undefined ? done(null) : this.#call({ kind: 'call', to, payload }, limits);
  }

  /** Looks for the client at this gateway, then in this broker group, and then in the other broker groups. */
  async #call(call: ClientCall, limits: CallLimits): Promise<Outcome<Buffer | null>> {
    const { backend, classic, siblings } = this.#state;
    // Only the leader knows whether the client has a newer connection to another process of this broker.
    const peer = siblings.exist ? undefined : classic.of(this.#brokerGroup).reporter.peerOf(call.to);
    if (peer !== undefined) return done(await peer.call(call));
    const others = backend.view.groups.filter(
      ({ name, leader }) => name !== this.#brokerGroup && leader !== undefined,
    );
    for (const brokerGroup of [this.#brokerGroup, ...others.map(({ name }) => name)]) {
      const outcome = await backend.call(callClient, { ...call, brokerGroup }, limits);
      if (outcome.kind !== 'done' || outcome.value !== null) return outcome;
    }
    return done(null);
  }
}
