import { setTimeout } from 'node:timers/promises';
import { AdminClient } from '../client/admin/admin-client.ts';
import type { BrokerGroupInfo } from '../model/cluster.ts';
import { formatToShare, type TopicType } from '../model/topics.ts';
import { plainDialer, type Dialer } from '../net/dialer.ts';

const timeoutMs = 5000;
const checkIntervalMs = 40;

/**
 * Returns whether the broker group can share a topic of the given type with other broker groups. To do so, the broker group needs
 * a leader and a sufficiently new data format.
 */
export function canShare({ leader, format = 0 }: BrokerGroupInfo, type: TopicType = 'NORMAL'): boolean {
  return leader !== undefined && format >= formatToShare(type);
}

/**
 * Waits until every server in `addresses` has discovered the expected number (`groups`) of broker groups that can share topics.
 * Discovery takes about a second. After 5 s, the function stops waiting but does not throw, because a broker group with an older
 * data format can never share topics (see `canShare`).
 */
export async function haveMet(
  addresses: readonly string[],
  {
    groups: count,
    signal,
    dialer = plainDialer,
  }: { readonly groups: number; readonly dialer?: Dialer; readonly signal?: AbortSignal | undefined },
): Promise<void> {
  const untilMs = performance.now() + timeoutMs;
  for (const address of addresses) {
    using admin = new AdminClient({ addresses: [address], signal, dialer });
    const hasMet = async (): Promise<boolean> =>
      (await admin.clusterStatus()).groups.filter((group) => canShare(group)).length >= count;
    while (!(await hasMet()) && performance.now() < untilMs) await setTimeout(checkIntervalMs);
  }
}
