// Carries the forwarding streams from a worker to its own core, on one socket. Each frame starts with a kind (u8) and a stream id (u32).
import type { Duplex } from 'node:stream';
import type {
  AcceptedStream,
  Channel,
  OpenedEvents,
  OpenedStream,
  StreamEvents,
} from '../../../gateway/forward/streams.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { FramedSocket } from './framed-socket.ts';

const kinds = { open: 0, data: 1, end: 2 } as const;
const headerBytes = 5;
/** A stream is full while the socket buffers this much. */
const unwrittenBytesMax = 1024 * 1024;

/** What both ends of the socket share. */
class Streams<Events extends StreamEvents> {
  readonly open = new Map<number, Events>();
  readonly #socket: Duplex;
  readonly #frames: FramedSocket;
  #isFull = false;

  constructor(socket: Duplex, onOpen?: (id: number) => void) {
    this.#socket = socket;
    this.#frames = new FramedSocket(socket, (frame) => {
      const id = frame.readUInt32LE(1);
      if (frame[0] === kinds.data) this.open.get(id)?.frame(frame.subarray(headerBytes));
      else if (frame[0] === kinds.open) onOpen?.(id);
      else this.#ended(id, 'the other process ended the stream');
    });
    socket.on('drain', () => {
      if (!this.#isFull) return;
      this.#isFull = false;
      for (const events of this.open.values()) events.drained();
    });
    socket.once('close', () => {
      for (const id of this.open.keys()) this.#ended(id, 'the other process has exited');
    });
  }

  /** Returns false if the socket's buffer is full. */
  write(kind: number, id: number, ...payload: readonly Buffer[]): boolean {
    const header = Buffer.allocUnsafe(headerBytes);
    header.writeUInt32LE(id, header.writeUInt8(kind));
    this.#frames.write(header, ...payload);
    this.#isFull ||= this.#socket.writableLength >= unwrittenBytesMax;
    return !this.#isFull;
  }

  end(id: number): void {
    if (this.open.delete(id)) this.write(kinds.end, id);
  }

  #ended(id: number, reason: string): void {
    const events = this.open.get(id);
    this.open.delete(id);
    events?.ended(reason);
  }
}

/**
 * Serves a worker's streams in the core. The core never pauses the socket, because small requests would then wait until the worker has
 * read all large replies. The worker limits its own pending requests.
 */
export function acceptStreams(socket: Duplex, accept: (stream: AcceptedStream) => StreamEvents): void {
  const streams: Streams<StreamEvents> = new Streams(socket, (id) => {
    const events = accept({
      format: dataFormats.newest,
      write: (frame) => streams.write(kinds.data, id, frame),
      pause: () => undefined,
      resume: () => undefined,
      refuse: () => streams.end(id),
    });
    streams.open.set(id, events);
  });
}

/** Returns a function that creates a worker's channels to its core. */
export function channelsOn(socket: Duplex): () => Channel {
  const streams = new Streams<OpenedEvents>(socket);
  socket.on('data', () => {
    for (const events of streams.open.values()) events.moved();
  });
  let lastId = 0;
  return () => {
    let current = 0;
    const open = (events: OpenedEvents): OpenedStream => {
      streams.end(current);
      const id = (current = lastId += 1);
      streams.open.set(id, events);
      streams.write(kinds.open, id);
      queueMicrotask(() => void (streams.open.has(id) && events.opened(dataFormats.newest)));
      return { write: (frame) => streams.write(kinds.data, id, frame), cancel: () => streams.end(id) };
    };
    return { open, close: () => streams.end(current) };
  };
}
