import { tokenExpiry } from '../checks/c46-token-expiry.ts';
import type { HistoryCheckResult } from '../checks/check.ts';
import { seconds } from './format.ts';

const labels = {
  newKeyMs: 'longest wait for a new signing key',
  providerBackMs: 'longest wait after a provider outage',
};

/** Returns the waits for signing keys that the run has measured, each as a value and its label. */
export function describeKeys(results: readonly HistoryCheckResult[]): (readonly [string, string])[] {
  const counts = results.find(({ id }) => id === tokenExpiry.id)?.counts ?? {};
  return Object.entries(labels).flatMap(([name, label]) => {
    const ms = counts[name] ?? 0;
    return ms === 0 ? [] : [[seconds(ms), label] as const];
  });
}
