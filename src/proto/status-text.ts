/**
 * The maximum size of the error text in a gRPC status. The text is sent in a header, and the gRPC libraries for Java and C++
 * accept only 8 KiB of headers in total.
 */
const bytesMax = 1000;

/**
 * Makes an error message safe to send in a gRPC status. The function truncates the text, because it may quote client input of any
 * length. It also replaces lone surrogates, because grpc-js throws on them.
 */
export function statusText(message: string): string {
  const bytes = Buffer.from(message);
  return bytes.length <= bytesMax ? bytes.toString() : `${bytes.toString('utf8', 0, bytesMax)}...`;
}
