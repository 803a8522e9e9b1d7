/** The metrics for a process's certificates and token issuers. */
export const securityMetrics = {
  flotilla_tls_certificate_expiry_seconds: {
    kind: 'gauge',
    help: 'Time until a certificate in use expires; negative after it has expired.',
    labels: ['file'],
  },
  flotilla_tls_certificate_lifetime_seconds: {
    kind: 'gauge',
    help: 'Length of the validity period of a certificate in use.',
    labels: ['file'],
  },
  flotilla_issuer_signing_keys: {
    kind: 'gauge',
    help: "Signing keys loaded from a token issuer. With none, the process refuses all of the issuer's tokens.",
    labels: ['issuer'],
  },
  flotilla_issuer_fetch_failing: {
    kind: 'gauge',
    help: "1 if the latest attempt to load a token issuer's signing keys failed.",
    labels: ['issuer'],
  },
} as const;
