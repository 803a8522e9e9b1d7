import type { TrackedClient, Unwatch } from '../../../gateway/api.ts';
import type { OpenedSession, SessionRef } from '../../../model/sessions/requests.ts';
import {
  sessionField,
  type Progress,
  type Recipient,
  type Subscriber,
  type Subscribers,
} from '../delivery/contracts.ts';
import { isShared } from '../delivery/subscribe-plan.ts';
import { causeOf, clientCauses, disconnectCause, type Cause } from '../events/causes.ts';
import type { LoggedClient } from '../events/client-log.ts';
import type { Link, LinkListener } from '../wire/link.ts';
import {
  reason,
  type ClientPacket,
  type Connect,
  type Disconnect,
  type Problem,
  type Publish,
  type Subscribe,
  type Unsubscribe,
} from '../wire/packets.ts';
import type { FrontContext } from './context.ts';
import type { HeldConnection, ConnectionHolder } from './holder.ts';
import { messageProblem, type Login } from './login.ts';
import { decodePacketIds } from './packet-ids.ts';
import { beforeConnack, closeProblem, isPlanned, isViolation, problems } from './problems.ts';
import { applyBatches, takeBatches } from './subscription-batches.ts';
import { workBytes, type RefusedPublish, type Save, type Submitter, type Work } from './work.ts';
import { userOfOwner } from '../../../model/identity/devices.ts';

/** A connection is paused while this much of its work is waiting to be stored. */
export const pendingMax = 256;
export const pendingBytesMax = 1024 * 1024;

interface ConnectionOptions {
  readonly context: FrontContext;
  readonly holder: ConnectionHolder;
  readonly link: Link;
  readonly connect: Connect;
  readonly login: Login;
}

/** One client, from its authorized CONNECT until the close of its session has been submitted. */
export class Connection implements HeldConnection, LinkListener, Recipient, Submitter {
  readonly link: Link;
  readonly clientId: string;
  readonly receiveMaximum: number;
  readonly isPersistent: boolean;
  /** The epoch is -1 until the session is open. */
  ref: SessionRef;
  incoming: Set<number> | undefined;
  isStale = false;
  isHalted = false;
  readonly #context: FrontContext;
  readonly #holder: ConnectionHolder;
  readonly #login: Omit<Login, 'will'>;
  readonly #isIdAssigned: boolean;
  readonly #isExpiryShortened: boolean;
  readonly #willName: string | undefined;
  readonly #watches: readonly Unwatch[];
  #subscriber: Subscriber | undefined;
  #tracked: TrackedClient | undefined;
  #isClosed = false;
  #isPaused = false;
  #isHolding = false;
  #pending = 0;
  #pendingBytes = 0;
  #closing: Save['change'] = { close: 'publishWill' };
  #cause: Cause = clientCauses.lost;

  constructor({ context, holder, link, connect, login: { will, ...login } }: ConnectionOptions) {
    const requestedMs = connect.sessionExpirySeconds * 1000;
    const expiryMs = Math.min(requestedMs, context.maxSessionExpiryMs);
    this.link = link;
    this.clientId = login.clientId;
    this.receiveMaximum = connect.receiveMaximum;
    this.isPersistent = expiryMs > 0;
    this.ref = { name: login.clientId, epoch: -1 };
    this.#context = context;
    this.#holder = holder;
    this.#login = login;
    this.#isIdAssigned = connect.clientId === '';
    this.#isExpiryShortened = expiryMs < requestedMs;
    this.#willName = connect.will?.name;
    this.#watches = this.#watchLogin();
    holder.open(this, {
      name: this.clientId,
      user: login.rights.user,
      isClean: connect.isClean,
      expiryMs,
      will,
      address: link.remoteAddress,
    });
  }

  /** Sends the CONNACK, and starts to serve the client. */
  start({ session, isResumed }: OpenedSession, subscribers: Subscribers): void {
    this.ref = { name: session.name, epoch: session.epoch };
    if (this.#isClosed) return this.#release({});
    const incoming = session.fields[sessionField.incoming];
    if (incoming !== undefined && incoming.length > 0) this.incoming = decodePacketIds(incoming);
    this.#context.metrics.connections += 1;
    this.#tracked = this.#login.caller.track({
      id: this.clientId,
      protocol: 'mqtt',
      library: 'MQTT',
      version: this.link.versionName,
      address: this.link.remoteAddress,
    });
    // Packets that followed CONNECT must wait until the subscriber exists.
    this.#holdPackets(true);
    this.link.accept({
      isSessionPresent: isResumed,
      assignedClientId: this.#isIdAssigned ? this.clientId : undefined,
      sessionExpirySeconds: this.#isExpiryShortened ? Math.floor(session.expiryMs / 1000) : undefined,
      maxKeepAliveSeconds: this.#context.maxKeepAliveSeconds,
    });
    this.#subscriber = subscribers.attach(this, session);
    if (this.#subscriber.hasSubscriptions) this.#tracked.consumes(this.#context.store.topic, '');
    this.#holdPackets(false);
  }

  /** Closes the connection, and submits the close of its session. */
  close(cause?: Problem): void {
    if (this.#isClosed) return;
    // Deleting a user also deletes its sessions, but the client needs to know that its credentials are no longer valid.
    const { revocation } = this.#login.caller;
    const problem = cause === undefined || revocation === undefined ? cause : closeProblem(revocation);
    const isAccepted = this.#tracked !== undefined;
    if (!isAccepted) this.#context.metrics.refused.connect += 1;
    this.link.close(isAccepted || problem === undefined ? problem : beforeConnack(problem));
    this.#end(problem);
  }

  /** Reports that the client uses this broker, and disconnects it if the broker is drained. */
  checkDrain(): void {
    // A client that awaits its CONNACK is left for the next check, because only a DISCONNECT can give it the reason.
    if (this.#isClosed || this.#tracked === undefined) return;
    const { clients } = this.#login.caller;
    const retired = clients.retiredRefusal();
    if (retired !== undefined) this.close({ ...problems.drained, text: retired.message });
    else if (clients.streamRefusal(this.clientId) === undefined) clients.markBusy(this.clientId);
    else this.close(problems.drained);
  }

  onPacket(packet: ClientPacket): void {
    const lapse = this.hasLapsed ? this.#login.caller.revocation : undefined;
    if (lapse !== undefined && packet.type !== 'disconnect') this.close(closeProblem(lapse));
    if (this.#isClosed) return;
    if (packet.type === 'publish') this.#publish(packet);
    else if (packet.type === 'subscribe' || packet.type === 'unsubscribe') this.#changeSubscriptions(packet);
    else if (packet.type === 'disconnect') this.#disconnect(packet);
    else if (packet.type === 'pubrel') this.#submit(packet);
    else this.#subscriber?.acknowledge(packet);
  }

  onDrain(): void {
    this.#subscriber?.drained();
  }

  onClose(problem?: Problem): void {
    if (this.#isClosed) return;
    if (problem !== undefined && isViolation(problem)) this.#context.metrics.refused.packet += 1;
    this.#end(problem);
  }

  onSubscribeRefused(filter: string, problem: Problem): void {
    this.#context.metrics.refused.subscribe += 1;
    this.#context.clientLog.refused('subscribe', this.#client, problem, filter);
  }

  get quotaUser(): string {
    return userOfOwner(this.#login.rights.user);
  }

  get hasLapsed(): boolean {
    return this.#login.rights.hasLapsed;
  }

  maySubscribe(filter: string): boolean {
    // A shared subscription always needs the right, because a member without it would take messages from the others.
    const isAllowed =
      (this.#context.discardsDenied && !isShared(filter)) || this.#login.rights.maySubscribe(filter);
    if (isAllowed) this.#tracked?.consumes(this.#context.store.topic, '');
    return isAllowed;
  }

  get ruleChars(): number {
    return this.#login.rights.ruleChars;
  }

  mayReceive(name: string): boolean {
    if (this.#login.rights.mayReceive(name)) return true;
    if (this.#context.discardsDenied) this.#context.clientLog.discarded('delivery', this.#client, name);
    return false;
  }

  save(progress: Progress, then?: (isStored: boolean) => void): void {
    if (!this.#isClosed) this.#submit({ type: 'save', change: progress, onSaved: then });
  }

  closesOnRefusal(refused: RefusedPublish): boolean {
    return this.#responseTo(refused) === 'close';
  }

  complete(work: Work): void {
    this.#pending -= 1;
    this.#pendingBytes -= workBytes(work);
    if (this.isStale) return;
    if (work.type === 'save') this.#saved(work);
    else if (this.isHalted) return;
    else if (work.type === 'publish') this.#stored(work);
    else if (work.type === 'refused') this.#refuse(work);
    else {
      // An unknown id is a repeated PUBREL. The message is stored, so the optional reason code 0x92 would report a false failure.
      this.incoming?.delete(work.id);
      this.link.acknowledge('pubcomp', work.id);
    }
    if (this.#isPaused) this.#applyBackpressure();
  }

  halt(problem: Problem): void {
    this.isHalted = true;
    this.close(problem);
  }

  markStale(): void {
    this.isStale = true;
    this.close(problems.stale);
  }

  get #client(): LoggedClient {
    return { clientId: this.clientId, user: this.#login.rights.user, address: this.link.remoteAddress };
  }

  #end(problem: Problem | undefined): void {
    if (problem !== undefined) this.#cause = causeOf(problem);
    this.#decideWill(problem);
    const { clientLog } = this.#context;
    if (this.#tracked === undefined && problem !== undefined)
      clientLog.refused('connect', this.#client, problem);
    else clientLog.disconnected(this.#client, this.#cause);
    this.#isClosed = true;
    for (const unwatch of this.#watches) unwatch();
    if (this.#tracked === undefined) return this.#holder.remove(this);
    this.#tracked.close();
    this.#context.metrics.connections -= 1;
    const progress = this.#subscriber?.detach();
    this.#subscriber = undefined;
    this.#release(progress ?? {});
  }

  #decideWill(problem: Problem | undefined): void {
    // A client without its own id reconnects under a new one, so a late will would report a connected device as offline.
    if (problem !== undefined && isPlanned(problem) && !this.#isIdAssigned)
      this.#closing = { ...this.#closing, willGraceMs: this.#context.willGraceMs };
    if (this.link.hasPendingDisconnect && (problem === undefined || !isViolation(problem)))
      this.#closing = { close: 'discardWill' };
  }

  #watchLogin(): readonly Unwatch[] {
    const { caller } = this.#login;
    return [
      caller.bindConnection((refusal) => this.close(closeProblem(refusal))),
      // A shared subscription resumes when the client regains the right to it.
      caller.onRightsChange(() => this.#subscriber?.drained()),
    ];
  }

  #publish(packet: Publish): void {
    const isTooLarge = packet.retain && packet.payload.length > this.#context.maxRetainedBytes;
    const problem =
      messageProblem(packet, this.#login.rights) ?? (isTooLarge ? problems.retainedTooLarge : undefined);
    this.#submit(problem === undefined ? packet : { type: 'refused', packet, problem });
  }

  #isDuplicate({ qos, id }: Publish): boolean {
    return qos === 2 && this.incoming?.has(id) === true;
  }

  #stored(packet: Publish): void {
    const { qos, id } = packet;
    if (!this.#isDuplicate(packet)) this.#context.metrics.received[qos] += 1;
    this.#tracked?.produces(this.#context.store.topic);
    if (qos === 2) (this.incoming ??= new Set()).add(id);
    if (qos > 0) this.link.acknowledge(qos === 1 ? 'puback' : 'pubrec', id);
  }

  /** Only an MQTT 5 acknowledgement can report a refusal. */
  #responseTo({ packet, problem }: RefusedPublish): 'report' | 'discard' | 'close' {
    if (packet.qos > 0 && this.link.version === 5) return 'report';
    return problem.isDenial === true && this.#context.discardsDenied ? 'discard' : 'close';
  }

  #discard({ name, qos, id }: Publish): void {
    this.#context.metrics.dropped.deniedPublish += 1;
    this.#context.countDiscard('denied');
    this.#context.clientLog.discarded('publish', this.#client, name);
    if (qos > 0) this.link.acknowledge(qos === 1 ? 'puback' : 'pubrec', id);
  }

  #refuse(refused: RefusedPublish): void {
    const { packet, problem } = refused;
    // A retransmitted QoS 2 message is already stored, even if the client has since lost the right to publish it.
    if (this.#isDuplicate(packet)) return this.#stored(packet);
    const response = this.#responseTo(refused);
    if (response === 'discard') return this.#discard(packet);
    this.#context.metrics.refused.publish += 1;
    this.#context.clientLog.refused('publish', this.#client, problem, packet.name);
    if (response === 'close') this.halt(problem);
    else this.link.acknowledge(packet.qos === 1 ? 'puback' : 'pubrec', packet.id, problem);
  }

  #saved({ onSaved, isOversized }: Save): void {
    if (this.#isClosed) return;
    if (onSaved !== undefined) onSaved(isOversized !== true);
    else if (isOversized === true) this.close(problems.sessionTooLarge);
  }

  /** Pauses the link meanwhile, so that a PUBLISH that follows a SUBSCRIBE matches the new subscription. */
  #changeSubscriptions(packet: Subscribe | Unsubscribe): void {
    if (this.#subscriber === undefined) return;
    this.#holdPackets(true);
    applyBatches(this.#subscriber, takeBatches(packet, this.link), () => this.#holdPackets(false));
  }

  #disconnect({ code, sessionExpirySeconds: seconds }: Disconnect): void {
    if (seconds !== undefined && seconds > 0 && !this.isPersistent) return this.close(problems.lateExpiry);
    this.#closing = {
      close: code === reason.success ? 'discardWill' : 'publishWill',
      ...(seconds !== undefined && { expiryMs: Math.min(seconds * 1000, this.#context.maxSessionExpiryMs) }),
    };
    this.#cause = disconnectCause(code);
    this.close();
  }

  #release(progress: Progress): void {
    if (this.#willName !== undefined && !this.#login.rights.mayPublish(this.#willName))
      this.#closing = { ...this.#closing, close: 'discardWill' };
    this.#holder.remove(this);
    const cause = { address: this.link.remoteAddress, ...this.#cause };
    this.#submit({ type: 'save', change: { cause, ...this.#closing, ...progress }, onSaved: undefined });
  }

  #submit(work: Work): void {
    this.#pending += 1;
    this.#pendingBytes += workBytes(work);
    this.#holder.steps.submit(this, work);
    this.#applyBackpressure();
  }

  #holdPackets(isHolding: boolean): void {
    this.#isHolding = isHolding;
    this.#applyBackpressure();
  }

  #applyBackpressure(): void {
    const shouldPause =
      this.#isHolding ||
      this.#pending >= pendingMax ||
      this.#pendingBytes >= pendingBytesMax ||
      (this.#pending > 0 && this.#holder.steps.isFull);
    if (shouldPause === this.#isPaused) return;
    this.#isPaused = shouldPause;
    if (shouldPause) this.link.pause();
    else this.link.resume();
  }
}
