import { toError } from '../errors/flotilla-error.ts';
/** A named health check. Its `failure` function must be cheap and should not throw. If it does throw, the check fails. */
export interface Check {
  readonly name: string;
  /** Returns a one-line reason for the failure, or undefined if the check passes. */
  readonly failure: () => string | undefined;
}

/** The checks behind the health probes of a process. */
export interface HealthChecks {
  /** Liveness checks. They must not depend on other processes, because a failure causes this process to be restarted. */
  readonly live: readonly Check[];
  /** Readiness checks, which pass when the process can participate in the cluster and serve requests. */
  readonly ready: readonly Check[];
  /** Further readiness checks for load balancers (`/readyz?routed`), which pass while clients should connect to this process. */
  readonly routed?: readonly Check[];
  /** Startup checks, which pass when the process has recovered its data. Until then, the failure reason reports the progress. */
  readonly startup: readonly Check[];
  /**
   * Returns warnings to include in the readiness probe's response. They do not fail the probe, because taking this process out of
   * service would not fix them.
   */
  readonly warnings?: () => readonly string[];
}

export interface CheckResult {
  readonly name: string;
  readonly ok: boolean;
  readonly reason: string | undefined;
}

function run(check: Check): CheckResult {
  let reason: string | undefined;
  try {
    reason = check.failure();
  } catch (error) {
    reason = toError(error).message;
  }
  return { name: check.name, ok: reason === undefined, reason };
}

/** Runs all checks, even after one fails. */
export function runChecks(checks: readonly Check[]): { ok: boolean; checks: readonly CheckResult[] } {
  const results = checks.map(run);
  return { ok: results.every((result) => result.ok), checks: results };
}
