import { parseTime } from '../../config/time.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { ResetQueue } from '../../model/groups.ts';
import type { ClusterLink } from './cluster-link.ts';

const timeoutMs = 5000;

/**
 * Computes the offsets that a consumer group's reset would set, without changing them.
 * @throws FlotillaError INVALID_ARGUMENT, or the error that prevented the preview
 */
export async function planReset(
  link: ClusterLink,
  { group, topic, to }: { readonly group: string; readonly topic: string; readonly to: string },
): Promise<readonly ResetQueue[]> {
  const start = to === 'earliest' || to === 'latest' ? to : parseTime(to, Date.now());
  if (start === undefined)
    throw new FlotillaError(
      'INVALID_ARGUMENT',
      `"${to}" is not a valid position: expected earliest, latest, a timestamp such as 2026-01-31T08:00Z, or an age such as 1h`,
    );
  return link.admin.resetGroup({ group, topic, to: start, dryRun: true }, { timeoutMs });
}

/**
 * Resets a consumer group to exactly the offsets that the preview showed. The posted form contains those offsets.
 * @throws FlotillaError OUTCOME_UNKNOWN if the reset may have been applied, or another code if nothing was changed
 */
export async function applyReset(link: ClusterLink, group: string, form: URLSearchParams): Promise<void> {
  const topic = form.get('topic') ?? '';
  const positions = (form.get('positions') ?? '').split(' ').map((text) => {
    const [queueId = Number.NaN, offset = Number.NaN] = text.split(':').map(Number);
    return { queueId, offset };
  });
  if (
    !positions.every(({ queueId, offset }) => Number.isSafeInteger(queueId) && Number.isSafeInteger(offset))
  )
    throw new FlotillaError(
      'INVALID_ARGUMENT',
      'the form contains no valid offsets; preview the reset again',
    );
  await link.admin.resetGroup({ group, topic, to: positions }, { timeoutMs });
}
