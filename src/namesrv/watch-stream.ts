import type { ServerWritableStream } from '@grpc/grpc-js';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { WatchRequest, WatchResponse } from '../proto/namesrv.ts';
import { failStream, onGone } from './streams.ts';
import type { ViewMessages } from './view-messages.ts';
import type { ClusterView } from '../model/cluster.ts';

/** How long backpressure may block a gateway's watch stream before the NameServer disconnects the gateway. */
const blockedLimitMs = 10_000;

/**
 * The NameServer's end of one stream on which a gateway watches the cluster view. Nothing is queued while backpressure blocks the
 * stream, so a slow watcher uses no extra memory. After the stream drains, the watcher receives all changes in one message.
 */
export class WatchStream {
  readonly #call: ServerWritableStream<WatchRequest, WatchResponse>;
  readonly #messages: ViewMessages;
  #sent: ClusterView | undefined;
  #blockedSinceMs: number | undefined;
  #open = true;

  constructor(
    call: ServerWritableStream<WatchRequest, WatchResponse>,
    messages: ViewMessages,
    onClosed: (stream: WatchStream) => void,
  ) {
    this.#call = call;
    this.#messages = messages;
    onGone(call, () => {
      this.#open = false;
      onClosed(this);
    });
  }

  /** Sends the watching gateway the changes between the previously sent cluster view and `view`. Does nothing if there are none. */
  show(view: ClusterView, settled: boolean): void {
    if (this.#sent !== view) this.#write(view, settled);
  }

  /** Sends the watcher a message as a heartbeat, even if the view has not changed. Disconnects a watcher that has stopped reading. */
  keepAlive(view: ClusterView, settled: boolean): void {
    const blockedSinceMs = this.#blockedSinceMs;
    if (blockedSinceMs !== undefined && performance.now() - blockedSinceMs > blockedLimitMs)
      failStream(this.#call, new FlotillaError('OVERLOADED', 'the watcher is not reading its updates'));
    else this.#write(view, settled);
  }

  close(): void {
    this.#open = false;
    this.#call.end();
  }

  #write(view: ClusterView, settled: boolean): void {
    if (!this.#open || this.#blockedSinceMs !== undefined) return;
    const flows = this.#call.write(this.#messages.between(this.#sent, view, settled));
    this.#sent = view;
    if (flows) return;
    this.#blockedSinceMs = performance.now();
    this.#call.once('drain', () => {
      this.#blockedSinceMs = undefined;
    });
  }
}
