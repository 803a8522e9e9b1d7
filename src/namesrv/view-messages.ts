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
 * Builds the messages that tell watchers how the cluster view changed. The last message is cached, because nearly all watchers
 * need the same update.
 */
export class ViewMessages {
  readonly #short: boolean;
  #last: Made | undefined;

  /** @param short whether to use the compact encoding, which omits data that the watcher has already received */
  constructor(short: boolean) {
    this.#short = short;
  }

  /** Returns the message that updates a watcher from the cluster view `before` to the view `after`. */
  between(before: ClusterView | undefined, after: ClusterView, settled: boolean): WatchResponse {
    const last = this.#last;
    if (last?.before === before && last?.after === after && last.settled === settled) return last.message;
    const message = watchMessage(before, after, { settled, short: this.#short });
    this.#last = { before, after, settled, message };
    return message;
  }
}

/** Wraps a serializer so that a message that is sent several times is serialized only once. */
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
