import type { Delivery, Settlement, Transaction } from '../../destinations/contracts.ts';
import { descriptors } from '../codec/descriptors.ts';
import * as encode from '../codec/encode.ts';
import type { OutgoingTransfer } from '../codec/frame-writer.ts';
import { remainingOf, type Disposition, type Flow } from '../codec/performatives.ts';
import { limits } from '../limits.ts';
import type { ConnectionState } from './connection-state.ts';
import { settlementOf, transactionIdOf } from './outcomes.ts';
import type { OpenTransaction } from './transactions.ts';

/** Link credit and the socket limit what a client sends, so the broker's session windows are as wide as clients can represent. */
const window = encode.uint(0x7f_ff_ff_ff);

export interface Sender {
  readonly handle: number;
  readonly isPresettled: boolean;
  /** Applies the link's default outcome if `settlement` is undefined. */
  settle(delivery: Delivery, settlement: Settlement | undefined, transaction?: Transaction): void;
}

interface Sent {
  readonly sender: Sender;
  readonly delivery: Delivery;
}

interface LinkState {
  readonly handle: number;
  readonly deliveryCount: number;
  readonly credit: number;
  readonly drain: boolean;
}

/** The state that a session's links share: its windows, its delivery ids and the deliveries that the client has not settled. */
export class Channel {
  readonly connection: ConnectionState;
  readonly number: number;
  readonly #unsettled = new Map<number, Sent>();
  #nextIncomingId = 0;
  #nextOutgoingId = 0;
  #nextDeliveryId = 0;
  /** The number of transfer frames that the client will still accept. */
  #clientWindow = 0;
  #unfinished: (OutgoingTransfer & { readonly held: readonly Buffer[] }) | undefined;

  constructor(connection: ConnectionState, number: number) {
    this.connection = connection;
    this.number = number;
  }

  /** Whether a new delivery may start. */
  get canSend(): boolean {
    return this.#unfinished === undefined && this.#clientWindow > 0 && !this.connection.writer.isFull;
  }

  isSending({ handle }: Sender): boolean {
    return this.#unfinished?.handle === handle;
  }

  begin(nextIncomingId: number, clientWindow: number): void {
    this.#nextIncomingId = nextIncomingId;
    this.#clientWindow = clientWindow;
    const handleMax = encode.uint(limits.handles - 1);
    this.send(descriptors.begin, [
      encode.ushort(this.number),
      encode.uint(this.#nextOutgoingId),
      window,
      window,
      handleMax,
    ]);
  }

  send(code: number, fields: readonly Buffer[]): void {
    this.connection.writer.send(this.number, code, fields);
  }

  sendFlow(link?: LinkState): void {
    const fields = [encode.uint(this.#nextIncomingId), window, encode.uint(this.#nextOutgoingId), window];
    if (link !== undefined) {
      const { handle, deliveryCount, credit, drain } = link;
      fields.push(
        encode.uint(handle),
        encode.uint(deliveryCount),
        encode.uint(credit),
        encode.none,
        encode.boolean(drain),
      );
    }
    this.send(descriptors.flow, fields);
  }

  countTransfer(): void {
    this.#nextIncomingId = (this.#nextIncomingId + 1) >>> 0;
  }

  updateWindow({ incomingWindow, nextIncomingId }: Flow): void {
    this.#clientWindow = remainingOf(incomingWindow, nextIncomingId, this.#nextOutgoingId);
    this.#continueTransfer();
  }

  /** Starts a delivery, and releases its payload from the connection's account when it has been written. The caller must check `canSend` first. */
  deliver(sender: Sender, delivery: Delivery, payload: readonly Buffer[]): void {
    const id = this.#nextDeliveryId;
    this.#nextDeliveryId = (id + 1) >>> 0;
    if (sender.isPresettled) sender.settle(delivery, 'accepted');
    else this.#unsettled.set(id, { sender, delivery });
    this.#unfinished = {
      handle: sender.handle,
      id,
      isSettled: sender.isPresettled,
      payload: [...payload],
      held: payload,
    };
    this.#continueTransfer();
  }

  /** Only the window interrupts a delivery. Waiting for the socket would save nothing, because the message is already in memory. */
  #continueTransfer(): void {
    while (this.#unfinished !== undefined && this.#clientWindow > 0) {
      this.#clientWindow -= 1;
      this.#nextOutgoingId = (this.#nextOutgoingId + 1) >>> 0;
      if (this.connection.writer.transfer(this.number, this.#unfinished)) this.#endTransfer();
    }
  }

  #endTransfer(): void {
    for (const part of this.#unfinished?.held ?? []) this.connection.writer.account.release(part);
    this.#unfinished = undefined;
  }

  settle({ isFromReceiver, first, last, isSettled, state }: Disposition): void {
    let settlement = settlementOf(state);
    if (!isFromReceiver || (settlement === undefined && !isSettled)) return;
    const transactionId = transactionIdOf(state);
    const transaction = this.connection.transactions.find(transactionId);
    // The outcome of a transaction that has ended must not take effect on its own.
    if (transactionId !== undefined && transaction === undefined) settlement = 'failed';
    if (transaction !== undefined && settlement === 'accepted') this.#enlist(transaction, first, last);
    this.#take(first, last, ({ sender, delivery }) => sender.settle(delivery, settlement, transaction?.work));
    if (!isSettled)
      this.send(descriptors.disposition, [
        encode.boolean(false),
        encode.uint(first),
        encode.uint(last),
        encode.boolean(true),
      ]);
  }

  /** Forgets the deliveries of a link that is ending. */
  forget(sender: Sender): void {
    if (this.isSending(sender)) this.#endTransfer();
    for (const [id, sent] of this.#unsettled) if (sent.sender === sender) this.#unsettled.delete(id);
  }

  /**
   * Records which deliveries a transaction accepts. A delivery that ended with its link or in a rollback will be redelivered, so a
   * transaction that accepts it must not commit.
   */
  #enlist(transaction: OpenTransaction, first: number, last: number): void {
    const { deliveries } = transaction;
    for (let offset = 0; offset <= (last - first) >>> 0 && transaction.failure === undefined; offset++) {
      const id = (first + offset) >>> 0;
      const key = id * limits.sessions + this.number;
      if (this.#unsettled.has(id)) deliveries.add(key);
      if (!deliveries.has(key)) transaction.failure = 'it accepts a delivery that is already settled';
      if (deliveries.size > limits.transactionDeliveries)
        transaction.failure = 'it accepts too many deliveries';
    }
  }

  /** A range can span 2^32 ids, so this method iterates over the unsettled deliveries instead if they are fewer. */
  #take(first: number, last: number, visit: (sent: Sent) => void): void {
    const span = (last - first) >>> 0;
    const take = (id: number): void => {
      const sent = this.#unsettled.get(id);
      if (sent === undefined || (id - first) >>> 0 > span) return;
      this.#unsettled.delete(id);
      visit(sent);
    };
    if (span < this.#unsettled.size)
      for (let offset = 0; offset <= span; offset++) take((first + offset) >>> 0);
    else for (const id of Array.from(this.#unsettled.keys())) take(id);
  }
}
