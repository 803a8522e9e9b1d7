import { setTimeout } from 'node:timers/promises';
import { AdminClient } from '../client/admin/admin-client.ts';
import type { BrokerGroupInfo } from '../model/cluster.ts';
import type { TopicType } from '../model/topics.ts';
import { formatToShare } from '../model/data-formats.ts';

const timeoutMs = 5000;
const checkIntervalMs = 40;

/**
 * Returns whether the broker group can host part of a topic that spans several broker groups. The group needs a leader, and a
 * data format that supports such topics for the given message type.
 */
export function canShare({ leader, format = 0 }: BrokerGroupInfo, type: TopicType = 'NORMAL'): boolean {
  return leader !== undefined && format >= formatToShare(type);
}

/**
 * Waits until the server at each address has discovered `groups` broker groups that satisfy `canShare`. Discovery takes about a
 * second. Returns without an error after 5 s, because a broker group with an older data format never satisfies `canShare`.
 */
export async function haveMet(
  addresses: readonly string[],
  { groups: count, signal }: { readonly groups: number; readonly signal?: AbortSignal | undefined },
): Promise<void> {
  const untilMs = performance.now() + timeoutMs;
  for (const address of addresses) {
    using admin = new AdminClient({ addresses: [address], signal });
    const hasMet = async (): Promise<boolean> =>
      (await admin.clusterStatus()).groups.filter((group) => canShare(group)).length >= count;
    while (!(await hasMet()) && performance.now() < untilMs) await setTimeout(checkIntervalMs);
  }
}
