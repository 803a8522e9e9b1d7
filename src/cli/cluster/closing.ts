import { FlotillaError } from '../../errors/flotilla-error.ts';
import { wantedMode } from '../../gateway/admin/wanted-groups.ts';
import { hasOtherOpen, type ClusterView } from '../../model/cluster.ts';
import { lastOpen } from '../../store/leader/refusals.ts';

/**
 * Checks that the broker group can be drained, without draining it. Commands call this for a dry run and before they ask for
 * confirmation.
 * @throws FlotillaError the error that the cluster would return for the drain
 */
export function requireDrainable(view: ClusterView, name: string): void {
  const outcome = hasOtherOpen(view, name) ? wantedMode({ name, mode: 'draining' }, view) : lastOpen(name);
  if (outcome.kind === 'refused') throw new FlotillaError(outcome.code, outcome.message);
}
