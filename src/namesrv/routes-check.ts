import type { Check } from '../metrics/health.ts';
import { isComplete, isOpen, type ClusterView } from '../model/cluster.ts';
import type { Clock } from '../runtime/clock.ts';

/** Brokers learn of a new NameServer from their configuration file, which Kubernetes updates within about 90 s. */
const registrationTimeoutMs = 120_000;

/**
 * Returns the check that keeps a new NameServer out of a load balancer until it knows the leader of every open broker group.
 * Operators need a NameServer to diagnose an outage, so the check also passes after a timeout, and never fails once it has passed.
 */
export function routesCheck(view: () => ClusterView, clock: Clock): Check {
  const deadlineMs = clock.monotonicMs() + registrationTimeoutMs;
  let hasPassed = false;
  return {
    name: 'routed',
    failure: () => {
      hasPassed ||= hasLeaders(view()) || clock.monotonicMs() >= deadlineMs;
      return hasPassed ? undefined : 'the brokers have not registered yet';
    },
  };
}

function hasLeaders(view: ClusterView): boolean {
  return isComplete(view) && view.groups.filter(isOpen).every(({ leader }) => leader !== undefined);
}
