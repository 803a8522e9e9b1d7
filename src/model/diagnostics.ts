/** The validity period of a certificate file that a process has loaded. Times are in ms since 1970. */
export interface CertificateStatus {
  readonly file: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** A connection to another process that fails repeatedly. */
export interface FailedConnection {
  /** A description of the failure, such as `cannot connect to broker "b1" at 10.0.0.2:10912`. */
  readonly what: string;
  readonly cause: string;
  /** The name of the remote broker if the failed connection is used for Raft replication, and '' otherwise. */
  readonly peer: string;
}

/** The state of a token issuer's signing keys in one process. */
export interface IssuerStatus {
  readonly issuer: string;
  /** The number of keys that are loaded. */
  readonly keys: number;
  /** Why the latest fetch failed, or '' if it succeeded or none has ended yet. */
  readonly problem: string;
}

/** What a broker or NameServer reports about its certificates, keys and connections. */
export interface Diagnostics {
  readonly certificates: readonly CertificateStatus[];
  /** The errors from failed attempts to reload TLS files after the files changed on disk. There is one error per set of files. */
  readonly rejectedFiles: readonly string[];
  readonly failedConnections: readonly FailedConnection[];
  /** The number of enabled users whose secret keys the process cannot decrypt. */
  readonly lockedOutUsers: number;
  readonly issuers: readonly IssuerStatus[];
}

/** Combines the diagnostics of two processes of one broker. A problem of either process is a problem of the broker. */
export function mergeDiagnostics(a: Diagnostics, b: Diagnostics): Diagnostics {
  const issuers = [...a.issuers, ...b.issuers];
  return {
    certificates: distinct(
      [...a.certificates, ...b.certificates],
      ({ file, notBeforeMs, notAfterMs }) => `${file} ${notBeforeMs} ${notAfterMs}`,
    ),
    rejectedFiles: [...new Set([...a.rejectedFiles, ...b.rejectedFiles])],
    failedConnections: distinct([...a.failedConnections, ...b.failedConnections], ({ what }) => what),
    lockedOutUsers: Math.max(a.lockedOutUsers, b.lockedOutUsers),
    issuers: distinct(
      [...issuers, ...issuers.filter(({ problem }) => problem !== '')],
      ({ issuer }) => issuer,
    ),
  };
}

/** Keeps the last item with each key. */
function distinct<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}

/** Returns why the certificate is invalid at `nowMs`, or undefined if it is valid. */
export function validityProblem(
  { file, notBeforeMs, notAfterMs }: CertificateStatus,
  nowMs: number,
): string | undefined {
  if (nowMs > notAfterMs)
    return `the certificate in ${file} expired on ${new Date(notAfterMs).toISOString()}`;
  if (nowMs < notBeforeMs)
    return `the certificate in ${file} is not valid before ${new Date(notBeforeMs).toISOString()}`;
  return undefined;
}

/** Returns one error message for each certificate that has expired or is not valid yet. */
export function validityProblems(certificates: readonly CertificateStatus[]): readonly string[] {
  return certificates.flatMap((each) => validityProblem(each, Date.now()) ?? []);
}
