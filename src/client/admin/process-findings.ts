import {
  validityProblem,
  type CertificateStatus,
  type Diagnostics,
  type IssuerStatus,
} from '../../model/diagnostics.ts';
import { archiveProblem } from '../../model/backup/archive.ts';
import { waitsForSpace } from '../../model/disk-usage.ts';
import { span } from '../../model/util/figures.ts';
import { clockSkewProblem, stateMismatchProblem, type BrokerStatus } from '../../model/brokers.ts';
import type { Finding } from './types/cluster.ts';
import { frontProblem } from '../../model/front-topics.ts';
import { filterAdvice, filterProblem } from '../../model/filter/group-filters.ts';
import { memoryAdvice, memoryProblem } from '../../model/memory-use.ts';
import { quotaAdvice, quotaProblem } from '../../model/quotas.ts';
import { freezeAdvice, freezeProblem } from '../../model/relocation.ts';

/** A health problem, as a pair of its description and advice on how to fix it. */
export type Problem = [what: string, next: string];

const dayMs = 86_400_000;
const renew = 'renew it; the process loads the new files within 5 s, without a restart';

/** Marks the problem of a process that has no signing keys of an issuer. */
export const tokensRefused = 'no token is accepted from issuer';

export const registrationAdvice =
  'read its log, and compare its keys namesrv (or FLOTILLA_NAMESRV), auth.* and tls.caFile with those of the other brokers';

export const spaceAdvice = 'delete other files on the volume or enlarge it; the broker then starts by itself';

/** Returns advice for a failed connection if the error text `cause` points to a TLS problem, and undefined otherwise. */
export function tlsAdvice(cause: string): string | undefined {
  if (cause.includes('has expired')) return 'renew the certificate; running processes load it within 5 s';
  return cause.includes('TLS')
    ? 'compare the certificates and the TLS settings of both sides (peerTls.*, tls.*, --ca)'
    : undefined;
}

/** Returns advice for one of the problems that a broker reports about itself. */
export function problemAdvice(problem: string): string {
  if (problem.startsWith(archiveProblem))
    return 'sends are not affected, but the backup may be incomplete; see docs/runbooks/archive-problem.md';
  if (problem.startsWith(stateMismatchProblem))
    return 'move leadership away from the broker that differs from all others, and replace it; see docs/runbooks/state-mismatch.md';
  if (problem.startsWith(filterProblem)) return filterAdvice(problem);
  if (problem.startsWith(quotaProblem)) return quotaAdvice;
  if (problem.startsWith(memoryProblem)) return memoryAdvice;
  if (problem.startsWith(freezeProblem)) return freezeAdvice;
  if (problem.startsWith(frontProblem))
    return 'if this persists, save any messages that you need from the topic, and run `flotilla topic delete` on it; the next client recreates it';
  return problem.startsWith(clockSkewProblem)
    ? 'synchronize the clocks of all brokers; a broker accepts a forward jump after ten minutes or a restart'
    : 'read its log; check its data with `flotilla log verify DIR`';
}

/** Reveals a clock error that a whole broker group shares. It is only a notice, because the client's clock may be the wrong one. */
export function clockNotices({ name, clockMs }: BrokerStatus, nowMs: number): readonly string[] {
  const skewMs = Math.abs(clockMs - nowMs);
  if (clockMs === 0 || skewMs < 60_000) return [];
  return [
    `the clock of "${name}" is ${span(skewMs)} ${clockMs > nowMs ? 'ahead of' : 'behind'} this machine's clock`,
  ];
}

export function storeTimeNotices({ group, storeTimeLeadMs = 0 }: BrokerStatus): readonly string[] {
  if (storeTimeLeadMs === 0) return [];
  const next = 'if the clocks are right, upgrade all brokers and run `flotilla cluster finalize-upgrade`';
  return [`the store times of "${group}" are ${span(storeTimeLeadMs)} ahead of the clock; ${next}`];
}

export function reportedNotices({ name, notices = [] }: BrokerStatus): readonly string[] {
  return notices.map((notice) => `"${name}": ${notice}`);
}

export function expiryText({ file, notAfterMs }: CertificateStatus, nowMs: number): string {
  return `the certificate in ${file} expires in ${span(notAfterMs - nowMs)}, on ${new Date(notAfterMs).toISOString()}`;
}

/**
 * Returns a problem if the certificate is invalid or overdue for renewal. A certificate is overdue once less than 14 days and
 * less than a quarter of its lifetime remain. The lifetime condition avoids false alarms for short-lived certificates, which are
 * typically renewed when a third of their lifetime is left.
 */
export function certificateProblem(certificate: CertificateStatus, nowMs: number): Problem | undefined {
  const { notBeforeMs, notAfterMs } = certificate;
  const isOverdue = notAfterMs - nowMs < Math.min(14 * dayMs, (notAfterMs - notBeforeMs) / 4);
  const what =
    validityProblem(certificate, nowMs) ?? (isOverdue ? expiryText(certificate, nowMs) : undefined);
  return what === undefined ? undefined : [what, renew];
}

/** Returns a notice for each certificate that expires within 30 days but is not yet overdue for renewal. */
export function expiryNotices({ certificates }: Diagnostics, nowMs: number): readonly string[] {
  return certificates
    .filter((each) => each.notAfterMs - nowMs < 30 * dayMs && certificateProblem(each, nowMs) === undefined)
    .map((each) => expiryText(each, nowMs));
}

/** Returns advice for the error text of a failed attempt to load an issuer's signing keys. */
export function issuerAdvice(cause: string): string {
  if (/HTTP 40[13]|tokenFile/.test(cause))
    return "put a token that may read the keys in the issuer's tokenFile";
  if (cause.includes('caFile')) return "put the provider's CA certificate in the issuer's caFile";
  return 'check that the provider is running and reachable, and check its entry in auth.oidc';
}

export function issuerProblems(issuers: readonly IssuerStatus[]): readonly Problem[] {
  return issuers
    .filter(({ keys, problem }) => keys === 0 || problem !== '')
    .map(({ issuer, keys, problem }) => [
      keys === 0
        ? `${tokensRefused} ${issuer}, because its signing keys are not loaded: ${problem || 'the first fetch has not ended'}`
        : `the signing keys of issuer ${issuer} cannot be refreshed, so the earlier keys stay in use: ${problem}`,
      `${issuerAdvice(problem)}; see docs/runbooks/issuer-keys.md`,
    ]);
}

/** Returns the certificate, key and connection problems of a broker or NameServer. */
export function processProblems(diagnostics: Diagnostics, nowMs: number): readonly Problem[] {
  const { certificates, rejectedFiles, failedConnections, lockedOutUsers } = diagnostics;
  const problems = certificates
    .map((each) => certificateProblem(each, nowMs))
    .filter((each) => each !== undefined);
  for (const reason of rejectedFiles)
    problems.push([
      `changed TLS files are not in use: ${reason}`,
      'correct the files before the process restarts',
    ]);
  if (lockedOutUsers > 0)
    problems.push([
      `auth.secretsKeyFile cannot decrypt the secret keys of ${lockedOutUsers} of the users, so they cannot authenticate`,
      'add the original key to that file and restart, or run `flotilla user set NAME --new-secret` for each user listed in the log of that process',
    ]);
  for (const { what, cause } of failedConnections)
    problems.push([
      `${what}: ${cause}`,
      cause.includes(waitsForSpace)
        ? spaceAdvice
        : (tlsAdvice(cause) ?? 'check that both processes are running, and check their addresses'),
    ]);
  return [...issuerProblems(diagnostics.issuers), ...problems];
}

/**
 * Combines the problems of several servers into findings. A problem that several servers share appears once, prefixed with the
 * names of those servers.
 */
export function processFindings(
  group: string,
  byProcess: readonly (readonly [string, readonly Problem[]])[],
): Finding[] {
  const merged = new Map<string, { readonly names: Set<string>; readonly next: string }>();
  for (const [name, problems] of byProcess)
    for (const [what, next] of problems)
      merged.set(what, { names: (merged.get(what)?.names ?? new Set<string>()).add(`"${name}"`), next });
  return Array.from(merged, ([what, { names, next }]) => ({
    group,
    level: what.startsWith(tokensRefused) ? 'critical' : 'warning',
    what: `${[...names].join(', ')}: ${what}`,
    next,
  }));
}
