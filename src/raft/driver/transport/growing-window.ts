import type { Http2Session } from 'node:http2';
import type { Clock } from '../../../runtime/clock.ts';
import { channelOptions } from '../../../net/channel.ts';
import { field, streamBelow } from '../../../net/joined-messages.ts';

/** HTTP/2 returns credit only after half of the window is used, so this is twice what a Raft leader keeps in flight. */
const windowBytesMax = 16 * 1024 * 1024;
const fillMsMax = 1000;

/**
 * Doubles the flow control window of a server's connection whenever a whole window arrives within a second. The initial window
 * would limit a round trip of 80 ms to 12.5 MiB/s. A slow link keeps it, because a ping reply waits behind a full window.
 */
export class GrowingWindow {
  /** Undefined for a lane, which has only the flow control of TCP. */
  readonly #session: Http2Session | undefined;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #windowBytes: number = channelOptions['grpc-node.flow_control_window'];
  #receivedBytes = 0;
  #startMs: number;

  /** @param call the only call of its connection */
  constructor(call: object, clock: Pick<Clock, 'monotonicMs'>) {
    const session = field(streamBelow(call), 'session');
    this.#session = isSession(session) ? session : undefined;
    this.#clock = clock;
    this.#startMs = clock.monotonicMs();
  }

  received(bytes: number): void {
    this.#receivedBytes += bytes;
    if (this.#receivedBytes < this.#windowBytes) return;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#startMs <= fillMsMax && this.#windowBytes < windowBytesMax) this.#grow();
    this.#receivedBytes = 0;
    this.#startMs = nowMs;
  }

  #grow(): void {
    if (this.#session?.destroyed !== false) return;
    this.#windowBytes *= 2;
    this.#session.settings({ initialWindowSize: this.#windowBytes });
    this.#session.setLocalWindowSize(this.#windowBytes);
  }
}

function isSession(value: unknown): value is Http2Session {
  return typeof field(value, 'setLocalWindowSize') === 'function';
}
