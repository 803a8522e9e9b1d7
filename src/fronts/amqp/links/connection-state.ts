import type { ProtocolMetrics } from '../../../metrics/protocols.ts';
import type { Client } from '../../destinations/contracts.ts';
import type { FrameWriter } from '../codec/frame-writer.ts';
import type { AmqpError } from '../errors.ts';
import { Transactions } from './transactions.ts';

export interface ConnectionServices {
  readonly client: Client;
  /** The product name in the client's `open`. */
  readonly library: string;
  readonly writer: FrameWriter;
  readonly metrics: ProtocolMetrics;
  /** Closes the connection. */
  readonly fail: (error: unknown) => void;
  readonly warn: (error: AmqpError) => void;
}

/** A link that is waiting for room in the socket or in its session's window. */
interface BlockedSender {
  readonly canSend: boolean;
  resume(): void;
}

/** What the links of one connection share. */
export class ConnectionState {
  readonly client: Client;
  readonly writer: FrameWriter;
  readonly metrics: ProtocolMetrics;
  readonly fail: ConnectionServices['fail'];
  readonly warn: ConnectionServices['warn'];
  readonly transactions: Transactions;
  readonly blockedSenders = new Set<BlockedSender>();
  isClosing = false;
  handles = 0;
  /** The memory used by messages whose last frame has not arrived. */
  partialBytes = 0;

  constructor({ client, library, writer, metrics, fail, warn }: ConnectionServices) {
    this.client = client;
    this.writer = writer;
    this.metrics = metrics;
    this.fail = fail;
    this.warn = warn;
    this.transactions = new Transactions(client, metrics, library);
  }

  /** A link that blocks again moves to the end of the set, so a busy link cannot starve the others. */
  resumeSenders(): void {
    for (const sender of Array.from(this.blockedSenders)) {
      if (!sender.canSend) continue;
      this.blockedSenders.delete(sender);
      sender.resume();
    }
  }
}
