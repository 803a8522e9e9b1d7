import { done, type Failure, type Outcome } from '../../errors/outcome.ts';
import type { ProtocolMetrics } from '../../metrics/protocols.ts';
import type { Client, Settlement, Transaction } from '../destinations/contracts.ts';
import type { Wire } from '../transport/wire.ts';
import { destinationOf } from './destination.ts';
import { booleanHeader, invalid, quote, requiredHeader, type Frame, type Head } from './frame.ts';
import type { Handshake } from './handshake.ts';
import { limits } from './limits.ts';
import { toMessage } from './message.ts';
import type { Complete } from './pipeline.ts';
import {
  parseSubscribe,
  replySubscription,
  subscriptionToDelete,
  type SubscribeRequest,
} from './subscribe.ts';
import { StompSubscription } from './subscription.ts';
import { TemporaryAddresses } from './temporaries.ts';

interface SessionContext {
  readonly handshake: Handshake;
  readonly wire: Wire;
  readonly metrics: ProtocolMetrics;
  /** A subscription cannot continue, so the connection must close. */
  readonly failed: (failure: Failure) => void;
}

const succeeded = done(null);
const commitCounters = { done: 'committed', refused: 'rolledBack', unknown: 'unknown' } as const;

/** Translates a connected client's frames into requests to its destinations. Its methods throw FrameError for an invalid frame. */
export class Session {
  readonly #client: Client;
  readonly #context: SessionContext;
  readonly #subscriptions = new Map<string, StompSubscription>();
  readonly #transactions = new Map<string, Transaction>();
  readonly #temporaries: TemporaryAddresses;
  #subscriptionsOpened = 0;
  #isDelivering = true;
  #closed: Promise<Outcome<null>> | undefined;

  constructor(client: Client, context: SessionContext) {
    this.#client = client;
    this.#context = context;
    this.#temporaries = new TemporaryAddresses(client);
    context.metrics.connections += 1;
  }

  get isFull(): boolean {
    return this.#client.isFull;
  }

  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  /** Whether the frame is a SEND that must first create its temporary reply queue. */
  needsReplyQueue({ command, headers }: Head): boolean {
    return command === 'SEND' && this.#temporaries.isMissing(headers.get('reply-to') ?? '');
  }

  send(frame: Frame, complete: Complete): void {
    const { metrics } = this.#context;
    const { head } = frame;
    const destination = this.#temporaries.resolve(requiredHeader(head, 'destination')) ?? destinationOf(head);
    const replyTo = this.#temporaries.resolve(head.headers.get('reply-to') ?? '');
    const count: Complete = (outcome) => {
      if (outcome.kind === 'done') metrics.received += 1;
      else if (outcome.kind === 'refused') metrics.refused.send += 1;
      complete(outcome);
    };
    this.#client.send(
      destination,
      toMessage(frame, this.#client.wallMs(), replyTo),
      count,
      this.#transactionOf(head),
    );
  }

  /** Executes any frame but an ordinary SEND. */
  execute(frame: Frame): Outcome<unknown> | Promise<Outcome<unknown>> {
    const { head } = frame;
    switch (head.command) {
      case 'SEND':
        return this.#sendWithReplyQueue(frame);
      case 'ACK':
      case 'NACK':
        return this.#acknowledge(head);
      case 'BEGIN':
        return this.#begin(head);
      case 'COMMIT':
      case 'ABORT':
        return this.#endTransaction(head);
      case 'SUBSCRIBE':
        return this.#subscribe(head);
      case 'UNSUBSCRIBE':
        return this.#unsubscribe(head);
      case 'DISCONNECT':
        return this.close('released');
      default:
        return invalid('the client is already connected');
    }
  }

  resumeDelivery(): void {
    for (const { consumer } of this.#subscriptions.values()) consumer.resume();
  }

  /** Must be called as soon as the client is leaving, because messages in `auto` mode would otherwise be lost. */
  stopDelivery(): void {
    this.#isDelivering = false;
    for (const { consumer } of this.#subscriptions.values()) consumer.setCredit(0);
  }

  close(unacknowledged: 'released' | 'failed'): Promise<Outcome<null>> {
    if (this.#closed !== undefined) return this.#closed;
    this.stopDelivery();
    this.#context.metrics.connections -= 1;
    this.#context.metrics.transactions.rolledBack += this.#transactions.size;
    this.#closed = this.#client.close(unacknowledged);
    return this.#closed;
  }

  async #sendWithReplyQueue(frame: Frame): Promise<Outcome<unknown>> {
    const address = requiredHeader(frame.head, 'reply-to');
    const created = await this.#temporaries.create(address);
    const opened =
      created.kind === 'done' ? await this.#open(replySubscription(address, created.value)) : created;
    return opened.kind === 'done' ? new Promise((resolve) => this.send(frame, resolve)) : opened;
  }

  async #subscribe(head: Head): Promise<Outcome<unknown>> {
    const address = requiredHeader(head, 'destination');
    const implicit = this.#subscriptions.get(address);
    let prepared: Outcome<unknown> = succeeded;
    if (this.#temporaries.isMissing(address)) prepared = await this.#temporaries.create(address);
    else if (implicit?.request.isImplicit === true) prepared = await this.#end(implicit);
    if (prepared.kind !== 'done') return prepared;
    return this.#open(parseSubscribe(head, this.#context.handshake, this.#temporaries.resolve(address)));
  }

  #end({ request, consumer }: StompSubscription): Promise<Outcome<null>> {
    this.#subscriptions.delete(request.id);
    return consumer.close('released');
  }

  async #open(request: SubscribeRequest): Promise<Outcome<unknown>> {
    const { handshake, wire, metrics, failed } = this.#context;
    if (this.#subscriptions.has(request.id))
      invalid(`the subscription id ${quote(request.id)} is already in use`);
    if (this.#subscriptions.size >= limits.subscriptions)
      invalid(`a connection can have at most ${limits.subscriptions} subscriptions`);
    const opened = await this.#client.openConsumer(request.consumer, {
      failed,
      isFull: () => wire.isFull || !this.#isDelivering,
      deliver: (deliveries) => {
        const subscription = this.#subscriptions.get(request.id);
        if (subscription === undefined || !this.#isDelivering) return;
        for (const delivery of deliveries) wire.write(...subscription.deliver(delivery, handshake.version));
        metrics.sent += deliveries.length;
        subscription.grantCredit();
      },
    });
    if (opened.kind === 'refused') metrics.refused.subscribe += 1;
    if (opened.kind !== 'done') return opened;
    this.#subscriptionsOpened += 1;
    const subscription = new StompSubscription(request, opened.value, this.#subscriptionsOpened);
    this.#subscriptions.set(request.id, subscription);
    if (subscription.isBrowser)
      subscription.browse(handshake.version, (end) => {
        if (this.#isDelivering) wire.write(...end);
      });
    else subscription.grantCredit();
    return succeeded;
  }

  async #unsubscribe(head: Head): Promise<Outcome<null>> {
    const { handshake } = this.#context;
    const isByAddress = handshake.version === '1.0' && !head.headers.has('id');
    const key = requiredHeader(head, isByAddress ? 'destination' : 'id');
    const matches = [...this.#subscriptions.values()].filter(
      ({ request }) => key === (isByAddress ? request.address : request.id),
    );
    const durable = subscriptionToDelete(head, handshake, matches[0]?.request);
    if (matches.length === 0 && durable === undefined)
      invalid(`the subscription ${quote(key)} does not exist`);
    for (const subscription of matches) {
      const { address } = subscription.request;
      const closed = await this.#end(subscription);
      const isInUse = [...this.#subscriptions.values()].some(({ request }) => request.address === address);
      const outcome = closed.kind !== 'done' || isInUse ? closed : await this.#temporaries.delete(address);
      if (outcome.kind !== 'done') return outcome;
    }
    return durable === undefined ? succeeded : this.#client.unsubscribe(durable);
  }

  #acknowledge(head: Head): Outcome<null> | Promise<Outcome<null>> {
    const { headers } = head;
    // Clients often mix up the headers of versions 1.1 and 1.2, so either is accepted.
    const reference =
      headers.get('id') ??
      headers.get('message-id') ??
      invalid(`${head.command} requires the header id or message-id`);
    const transaction = this.#transactionOf(head);
    const settlement = settlementOf(head);
    const owners = this.#possibleOwners(reference, headers.get('subscription'));
    for (const subscription of owners) {
      if (subscription.settle(reference, settlement, transaction))
        return headers.has('receipt') && transaction === undefined
          ? subscription.consumer.flush()
          : succeeded;
    }
    // ActiveMQ's clients acknowledge the messages that they browse, which has no effect.
    if (owners.some(({ isBrowser }) => isBrowser)) return succeeded;
    return invalid(`the message ${quote(reference)} is not awaiting an acknowledgement on this connection`);
  }

  #possibleOwners(reference: string, subscriptionId: string | undefined): readonly StompSubscription[] {
    const all = [...this.#subscriptions.values()];
    if (subscriptionId !== undefined) return all.filter(({ request }) => request.id === subscriptionId);
    const owner = all.find(({ ackSuffix }) => reference.endsWith(ackSuffix));
    return owner === undefined ? all : [owner];
  }

  #begin(head: Head): Outcome<unknown> {
    const id = requiredHeader(head, 'transaction');
    if (this.#transactions.has(id)) invalid(`the transaction ${quote(id)} is already open`);
    if (this.#transactions.size >= limits.transactions)
      invalid(`a connection can have at most ${limits.transactions} open transactions`);
    const begun = this.#client.begin();
    if (begun.kind === 'done') this.#transactions.set(id, begun.value);
    return begun;
  }

  async #endTransaction(head: Head): Promise<Outcome<null>> {
    const id = requiredHeader(head, 'transaction');
    const transaction = this.#transaction(id);
    this.#transactions.delete(id);
    const isCommit = head.command === 'COMMIT';
    const outcome = await (isCommit ? transaction.commit() : transaction.rollBack());
    this.#context.metrics.transactions[isCommit ? commitCounters[outcome.kind] : 'rolledBack'] += 1;
    return outcome;
  }

  #transactionOf({ headers }: Head): Transaction | undefined {
    const id = headers.get('transaction');
    return id === undefined ? undefined : this.#transaction(id);
  }

  #transaction(id: string): Transaction {
    return (
      this.#transactions.get(id) ?? invalid(`the transaction ${quote(id)} is not open; send BEGIN first`)
    );
  }
}

function settlementOf(head: Head): Settlement {
  if (head.command === 'ACK') return 'accepted';
  return booleanHeader(head, 'requeue') === false ? 'rejected' : 'failed';
}
