/**
 * The events at either end of the bidirectional stream between a gateway and a leader. No event fires until the function that
 * creates the stream has returned.
 */
export interface StreamEvents {
  /** Called for each complete frame, once and in order. If the stream breaks, the last frames may be lost. */
  frame(message: Buffer): void;
  /** Called when writing may resume after `write` returned false. */
  drained(): void;
  /**
   * Called when the other side ends the stream or the stream breaks. No further event follows. The side that ends the stream does
   * not get this event.
   */
  ended(reason: string): void;
}

export interface OpenedEvents extends StreamEvents {
  /**
   * Called once the accepting side is reading the stream. The side that opened the stream should not write before this event.
   * @param format the newest data format that the accepting side supports
   */
  opened(format: number): void;
  /** Called when either end has received a piece of a large frame, which shows that the stream is still making progress. */
  moved(): void;
}

/** The gateway's end of a stream to a leader. */
export interface OpenedStream {
  /** Writes a frame. Returns false if the stream's buffer is full, in which case a `drained` event signals when to continue. */
  write(frame: Buffer): boolean;
  cancel(): void;
}

/** The leader's end of a stream that a gateway opened. */
export interface AcceptedStream {
  /** The newest data format that the gateway supports. @default the first format */
  readonly format?: number;
  /** Writes a frame. Returns false if the stream's buffer is full, in which case a `drained` event signals when to continue. */
  write(frame: Buffer): boolean;
  /** Stops reading frames until `resume` is called. The other side experiences backpressure once the buffers are full. */
  pause(): void;
  resume(): void;
  /** Ends the stream because the other side sent invalid data. */
  refuse(reason: string): void;
}

/** A connection to one broker, on which a gateway opens streams for forwarding requests. */
export interface Channel {
  open(events: OpenedEvents): OpenedStream;
  /** Ends the channel's streams without firing events. */
  close(): void;
}

/** Creates a channel to the broker whose peer port is at `address` (host:port). */
export type Dial = (address: string) => Channel;
