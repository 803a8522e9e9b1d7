// Original file: proto/flotilla/v1/frame.proto


/**
 * One message of an internal stream. The payload is a compact binary format, described per stream in
 * docs/internals/wire.md.
 */
export interface Frame {
  'payload'?: (Buffer | Uint8Array | string);
  /**
   * Instead of the payload: the next piece of a large payload, whose last piece is the payload of a later Frame. The end that
   * accepted the stream responds with an empty Frame. Pieces are only sent to an end whose headers include `flotilla-pieces:
   * 1`.
   */
  'piece'?: (Buffer | Uint8Array | string);
}

/**
 * One message of an internal stream. The payload is a compact binary format, described per stream in
 * docs/internals/wire.md.
 */
export interface Frame__Output {
  'payload': (Buffer);
  /**
   * Instead of the payload: the next piece of a large payload, whose last piece is the payload of a later Frame. The end that
   * accepted the stream responds with an empty Frame. Pieces are only sent to an end whose headers include `flotilla-pieces:
   * 1`.
   */
  'piece': (Buffer);
}
