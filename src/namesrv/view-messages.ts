import { watchMessage } from '../gateway/view/route-messages.ts';
import type { ClusterView } from '../model/cluster.ts';
import type { WatchResponse } from '../proto/namesrv.ts';

interface Made {
  readonly before: ClusterView | undefined;
  readonly after: ClusterView;
  readonly settled: boolean;
  readonly message: WatchResponse;
}

/**
 * Builds the cluster view updates that the NameServer sends to watching gateways. The last update is cached, because nearly all
 * gateways need the same one.
 */
export class ViewMessages {
  readonly #short: boolean;
  #last: Made | undefined;

  /** @param short whether to use the compact encoding, which omits data that the watching gateway has already received */
  constructor(short: boolean) {
    this.#short = short;
  }

  /** Returns the update that changes a gateway's copy of the cluster view from `before` to `after`. */
  between(before: ClusterView | undefined, after: ClusterView, settled: boolean): WatchResponse {
    const last = this.#last;
    if (last?.before === before && last?.after === after && last.settled === settled) return last.message;
    const message = watchMessage(before, after, { settled, short: this.#short });
    this.#last = { before, after, settled, message };
    return message;
  }
}

/** Wraps a serializer with a cache, so that each message object is serialized only once, however often it is sent. */
export function writtenOnce<Message extends object>(
  write: (message: Message) => Buffer,
): (message: Message) => Buffer {
  const written = new WeakMap<Message, Buffer>();
  return (message) => {
    const bytes = written.get(message) ?? write(message);
    written.set(message, bytes);
    return bytes;
  };
}
