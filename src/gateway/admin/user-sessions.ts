import { done, unknown, type Outcome } from '../../errors/outcome.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { hasLeader } from '../forward/every-group.ts';
import { deleteUserSessions } from '../operations/access.ts';
import { formatOf } from '../view/formats.ts';

/** Deletes a deleted user's MQTT sessions. A broker group without a leader or data format 7 keeps them until they expire. */
export async function deleteSessionsOf(
  backend: ClusterBackend,
  user: string,
  limits: CallLimits,
): Promise<Outcome<null>> {
  const groups = backend.view.groups.filter(
    (group) => hasLeader(group) && formatOf(group) >= dataFormats.retention,
  );
  for (const { name: brokerGroup } of groups) {
    let round: Outcome<number>;
    do round = await backend.call(deleteUserSessions, { brokerGroup, user }, limits);
    while (round.kind === 'done' && round.value > 0);
    if (round.kind !== 'done')
      return unknown(
        `user ${user} is deleted, but some of its MQTT sessions may remain (${round.message}); see flotilla session ls`,
      );
  }
  return done(null);
}
