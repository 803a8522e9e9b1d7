import type { Socket } from 'node:net';
import { nextTick } from 'node:process';
import { pin, unpin } from '../../bytes/slabs.ts';
import { outboxOf } from '../joined-messages.ts';
import type { Outbox } from '../memory/outbox.ts';
import { controlFrame, frameTypes } from './frames.ts';

const heartbeat = controlFrame(frameTypes.heartbeat);

/** Writes whole frames to a lane's socket. The frames of one tick share a system call. */
export class LaneOutput {
  readonly #socket: Socket;
  #outbox: Outbox | undefined;
  #ticks = 0;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  /** Once the outbox exists, all frames pass through it, because it may have written only a part of a frame. */
  get outbox(): Outbox {
    return (this.#outbox ??= outboxOf(this.#socket));
  }

  /**
   * Returns false if the caller should wait for the socket's `drain` event.
   * @param onWritten called when the chunks have left this process. It is not called if the write fails.
   */
  write(chunks: readonly Buffer[], onWritten?: () => void): boolean {
    const socket = this.#socket;
    if (!socket.writable) return false;
    if (this.#outbox === undefined) this.#writeDirectly(chunks, onWritten);
    else {
      this.#outbox.add(chunks, onWritten);
      this.#outbox.flush();
    }
    return !socket.writableNeedDrain;
  }

  /** Must be called every second. Sends a heartbeat at the given interval, unless other bytes are waiting. */
  tick(heartbeatSeconds: number): void {
    this.#ticks += 1;
    if (this.#ticks < heartbeatSeconds || (this.#outbox?.bytes ?? this.#socket.writableLength) > 0) return;
    this.#ticks = 0;
    this.write([heartbeat]);
  }

  readonly flush = (): void => this.#socket.uncork();

  #writeDirectly(chunks: readonly Buffer[], onWritten: (() => void) | undefined): void {
    const socket = this.#socket;
    if (socket.writableCorked === 0) {
      socket.cork();
      nextTick(this.flush);
    }
    const done = (error?: Error | null): void => {
      // A destroyed socket reports a cancelled write as a success.
      if ((error !== undefined && error !== null) || socket.destroyed) return;
      for (const chunk of chunks) unpin(chunk);
      onWritten?.();
    };
    let left = chunks.length;
    for (const chunk of chunks) {
      pin(chunk);
      socket.write(chunk, (left -= 1) === 0 ? done : undefined);
    }
  }
}
