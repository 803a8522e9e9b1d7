import { done, mapDone, refused, unknown, type Outcome } from '../../errors/outcome.ts';
import { classicContent } from '../../model/classic/content.ts';
import { asRequest, requestNames, type ReturnAddress } from '../../model/classic/requests.ts';
import { messageType } from '../../model/message/fields.ts';
import { messageView } from '../../model/message/message-record.ts';
import { authorize, revocationOf, type Rights } from '../access/rights.ts';
import type { CallLimits } from '../call-limits.ts';
import type { GatewayState } from '../gateway-state.ts';
import { Sender } from '../send/sender.ts';
import type { PreparedMessages } from '../validate/prepare.ts';
import { ClassicMembers } from './members.ts';
import { classicGroups } from './routes.ts';

const heldBack = (1 << messageType.DELAY) | (1 << messageType.TRANSACTION);

/** Serves the requests and replies of gRPC clients, in the form that classic clients use. Messages are encoded protobuf messages. */
export class Requests {
  readonly #state: GatewayState;
  readonly #rights: Rights;
  readonly #sender: Sender;

  constructor(state: GatewayState, rights: Rights) {
    this.#state = state;
    this.#rights = rights;
    this.#sender = new Sender(state, rights);
  }

  /**
   * Stores a request, and resolves to its first reply, or to undefined if no reply arrives before the deadline. A refusal means that
   * the request was not stored. Requires the right `pub` on the topic.
   * @param onTopic is called with the topic before the request is sent
   */
  async request(
    message: Buffer,
    limits: CallLimits,
    onTopic: (topic: string) => void,
  ): Promise<Outcome<Buffer | undefined>> {
    const { requests } = this.#state.classic;
    const prepared = this.#prepare(message);
    if (prepared.kind !== 'done') return prepared;
    const groups =
      authorize(this.#rights, 'pub', 'topic', prepared.value.topic) ?? (await this.#brokerGroups(limits));
    if (groups.kind !== 'done') return groups;
    onTopic(prepared.value.topic);
    const opened = (await requests.register(groups.value)) ?? requests.open(prepared.value.topic, limits);
    if (opened.kind !== 'done') return opened;
    using pending = opened.value;
    const timeoutMs = Math.max(1, Math.ceil(limits.deadlineMs - this.#state.clock.monotonicMs()));
    const records = asRequest(prepared.value.records, pending, timeoutMs);
    const sent = await this.#sender.send({ ...prepared.value, records }, limits);
    if (sent.kind === 'refused') return sent;
    // Wait even if the outcome of the send is unknown, because a reply proves that the request was stored.
    const reply = await pending.reply;
    if (reply.kind !== 'done') return reply;
    const revocation = revocationOf(this.#rights);
    if (revocation !== undefined) return unknown(revocation.message);
    return reply.value === undefined
      ? mapDone(sent, () => undefined)
      : done(messageView.message(reply.value, 0));
  }

  /** Delivers a reply without storing it. Resolves to false if the requester is gone. See `ClassicMembers.reply` for rights. */
  async reply(
    message: Buffer,
    { replyTo, correlationId }: ReturnAddress,
    limits: CallLimits,
  ): Promise<Outcome<boolean>> {
    const prepared = this.#prepare(message);
    if (prepared.kind !== 'done') return prepared;
    const groups = await this.#brokerGroups(limits);
    if (groups.kind !== 'done') return groups;
    const content = classicContent(prepared.value.records);
    const properties = new Map(content.properties)
      .set(requestNames.kind, 'reply')
      .set(requestNames.replyTo, replyTo)
      .set(requestNames.correlationId, correlationId);
    const { clusterName, groups: all } = this.#state.backend.view;
    const led = all.find(({ name, leader }) => leader !== undefined && groups.value.includes(name));
    const members = new ClassicMembers(this.#state, this.#rights, led?.name ?? groups.value[0] ?? '');
    return members.reply(replyTo, { ...content, topic: `${clusterName}_REPLY_TOPIC`, properties }, limits);
  }

  #prepare(message: Buffer): Outcome<PreparedMessages> {
    const prepared = this.#sender.prepareEncoded({ message }, { allowsEmptyBody: false });
    return prepared.kind === 'refused' || (prepared.value.types & heldBack) === 0
      ? prepared
      : refused('INVALID_ARGUMENT', 'a request or reply cannot be delayed or transactional');
  }

  /** Returns the names of the running broker groups, or a refusal if there is none or one of them cannot relay replies yet. */
  async #brokerGroups(limits: CallLimits): Promise<Outcome<readonly string[]>> {
    const groups = await classicGroups(this.#state.backend, limits);
    if (groups.kind !== 'done') return groups;
    const running = groups.value.filter(({ brokers }) => brokers.length > 0).map(({ name }) => name);
    return running.length > 0 ? done(running) : refused('NO_LEADER', 'no broker is running; retry later');
  }
}
