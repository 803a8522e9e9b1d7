const untrusted = 'the certificate is not from a trusted authority; check the CA file';

/** Explanations of failed TLS handshakes, keyed by Node.js error code. */
const handshakeCauses: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'the certificate has expired',
  CERT_NOT_YET_VALID: 'the certificate is not yet valid; check the clocks',
  CERT_SIGNATURE_FAILURE: untrusted,
  DEPTH_ZERO_SELF_SIGNED_CERT: `${untrusted}, and that the other side has a certificate configured`,
  SELF_SIGNED_CERT_IN_CHAIN: untrusted,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
  INVALID_PURPOSE: 'the extended key usage of the certificate does not allow this use',
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: 'the client presented no certificate',
  ECONNRESET: 'the other side closed the connection',
  ERR_SSL_WRONG_VERSION_NUMBER: 'the port does not use TLS',
  ERR_SSL_PACKET_LENGTH_TOO_LONG: 'the port does not use TLS',
};

/**
 * Describes a failed TLS handshake. Repeated failures with the same cause yield the same text.
 * @param error an error, or only its code
 */
export function handshakeCause(error: Error | string): string {
  const code = typeof error === 'string' ? error : String(Reflect.get(error, 'code'));
  // Prefer `reason`, because the message of an OpenSSL error contains a thread id and a source location.
  const reason = typeof error === 'string' ? error : String(Reflect.get(error, 'reason') ?? error.message);
  return `TLS handshake failed: ${handshakeCauses[code] ?? reason}`;
}

/** Removes the empty note that gRPC appends to the details of a failed connection. */
export function withoutEmptyNote(message: string): string {
  return message.replace(/\. Resolution note: ?$/, '');
}

const closedEarly =
  /^(Failed to connect|Protocol error|Connection closed before|(read|write) (ECONNRESET|EPIPE))/;

/**
 * Extracts the cause from the details of a failed gRPC call. Repeated failures with the same cause yield the same text.
 * @param isSecure whether the client uses TLS
 */
export function callCause(details: string, isSecure: boolean): string {
  const [, last] =
    /Last error: (?:Error: )?(.*?)(?: \(\d{4}-[^)]*\))?(?:\. Resolution note: ?)?$/s.exec(details) ?? [];
  if (last === undefined) return details;
  if (!closedEarly.test(last)) return last;
  return isSecure
    ? 'the server closed the connection after the TLS handshake; if it rejected the client certificate, its log gives the reason'
    : 'the server closed the plaintext connection without a response; check that this is the client port of a running server, and if it requires TLS, set --ca in a command, tls in the SDK, or peerTls and tls.caFile in a server';
}
