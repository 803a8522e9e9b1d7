import type { Metrics } from '../../metrics/metrics.ts';
import type { Security } from './security.ts';

export function observeSecurity(metrics: Metrics, security: Security): void {
  metrics.observe('flotilla_tls_certificate_expiry_seconds', () =>
    security.certificates.map(({ file, notAfterMs }) => [
      { file },
      Math.round((notAfterMs - security.clock.wallMs()) / 1000),
    ]),
  );
  metrics.observe('flotilla_tls_certificate_lifetime_seconds', () =>
    security.certificates.map(({ file, notBeforeMs, notAfterMs }) => [
      { file },
      (notAfterMs - notBeforeMs) / 1000,
    ]),
  );
  metrics.observe('flotilla_old_secret_authentications_total', () =>
    security.oldSecretUses.map(([user, count]) => [{ user }, count]),
  );
  metrics.observe('flotilla_issuer_signing_keys', () =>
    security.issuers.map(({ status: { issuer, keys } }) => [{ issuer }, keys]),
  );
  metrics.observe('flotilla_issuer_fetch_failing', () =>
    security.issuers.map(({ status: { issuer, problem } }) => [{ issuer }, Number(problem !== '')]),
  );
  metrics.observe('flotilla_listener_overload_seconds_total', () =>
    Array.from(security.connections.overloadedMs, ([address, ms]) => [{ address }, ms / 1000]),
  );
  metrics.observe('flotilla_connection_failures_total', () =>
    Array.from(security.connections.totals, ([kind, count]) => [{ kind }, count]),
  );
}
