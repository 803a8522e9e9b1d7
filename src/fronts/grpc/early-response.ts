// Ends gRPC calls whose request is still arriving.
import { constants, type Http2Session, type ServerHttp2Stream } from 'node:http2';
import { status } from '@grpc/grpc-js';
import type { Refusal } from '../../errors/outcome.ts';
import { join, prefixBytes } from '../../net/joined-messages.ts';
import { errorCodeTrailer } from '../../proto/error-trailer.ts';

/** The streams that wait for the next ping of a session that has one outstanding. Node.js limits the outstanding pings. */
const awaitingPing = new WeakMap<Http2Session, ServerHttp2Stream[]>();
const responseHeaders = { 'content-type': 'application/grpc+proto' } as const;

export function failEarly(stream: ServerHttp2Stream, { code, message }: Refusal): void {
  const trailers = {
    'grpc-status': status.RESOURCE_EXHAUSTED,
    'grpc-message': encodeURI(`${code}: ${message}`),
    [errorCodeTrailer]: code,
  };
  stream.respond({ ...responseHeaders, ...trailers }, { endStream: true });
  stopUpload(stream);
}

const overloadedHeaders = {
  ...responseHeaders,
  'grpc-status': status.UNAVAILABLE,
  'grpc-message': 'the broker is short of CPU and refused this send; retry it later, or send more slowly',
} as const;

/** Refuses a send that has no reader yet. It discards the request instead of resetting the stream, because nghttp2 limits the frames of reset streams. */
export function refuseUnread(stream: ServerHttp2Stream): void {
  stream.on('error', () => undefined).resume();
  stream.respond(overloadedHeaders, { endStream: true });
}

export function respondEarly(stream: ServerHttp2Stream, response: Buffer): void {
  stream.respond(responseHeaders, { waitForTrailers: true });
  stream.once('wantTrailers', () => {
    stream.sendTrailers({ 'grpc-status': status.OK });
    // Node.js submits the trailers in the next turn.
    setImmediate(() => stopUpload(stream));
  });
  stream.end(join([response], prefixBytes + response.length));
}

/**
 * Resets the stream once a ping has confirmed that the client has the response. A Node.js client that reads the response and the
 * reset together never releases the stream, so it leaks the request and cannot exit.
 */
function stopUpload(stream: ServerHttp2Stream): void {
  // An immediate ping would overtake the response.
  setImmediate(() => {
    const { session } = stream;
    if (session === undefined) return;
    const next = awaitingPing.get(session);
    if (next === undefined) resetAfterPing(session, [stream]);
    else next.push(stream);
  });
}

function resetAfterPing(session: Http2Session, streams: readonly ServerHttp2Stream[]): void {
  if (streams.length === 0 || session.destroyed) return void awaitingPing.delete(session);
  const next: ServerHttp2Stream[] = [];
  awaitingPing.set(session, next);
  session.ping(() => {
    for (const stream of streams) stream.close(constants.NGHTTP2_NO_ERROR);
    resetAfterPing(session, next);
  });
}
