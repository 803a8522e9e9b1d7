import { commit } from '../../../../src/gateway/operations/commit.ts';
import { ack } from '../../../../src/gateway/operations/receive.ts';
import { groupOfDeadLetters } from '../../../../src/model/resource-key.ts';
import { formatHandle, type ReceiptHandle } from '../../../../src/store/consumers/handle.ts';
import { mqttConsumerPrefix } from '../../../../src/store/consumers/lease-limits.ts';
import type { Lease } from '../../../../src/store/consumers/lease.ts';
import { runsOf } from '../../../../src/store/leader/leases/ack-runs.ts';
import { processOf, runsHeldBy } from '../../../../src/store/leader/leases/held-messages.ts';
import type { KillRequests } from './kill-requests.ts';
import { isExempt } from './scope.ts';

type Leader = Parameters<typeof ack.run>[0];
type AckRequest = Parameters<typeof ack.run>[1];

/** A failed ack can close a STOMP connection, which costs every prefetched message an attempt. This limit keeps them alive. */
const attemptsMax = 5;

/** A message that a consumer holds. */
interface Held {
  readonly group: string;
  readonly topic: string;
  readonly handle: ReceiptHandle;
  readonly lease: Lease;
  /** The message is spared from this attempt on. */
  readonly sparedFrom: number;
}

/**
 * Ends a message's lease just before its first ack or atomic commit, as a timeout or a lost connection would. The broker then
 * handles the request as usual, so it never confirms an ack and redelivers the message.
 */
export function loseFirstAcks(kills: KillRequests): void {
  const [plain, atomic] = [{ ...ack }, { ...commit }];
  const lost = new Set<string>();
  const mayLose = (message: Held): boolean => hasAttemptLeft(message) && !lost.has(keyOf(message));
  const lose = async (leader: Leader, acks: readonly AckRequest[], isAtomic: boolean): Promise<void> => {
    const held = (await Promise.all(acks.map(async (each) => heldIn(leader, each)))).flat();
    // A commit fails as a whole, so failing it for one message would also repeat the others.
    const chosen = isAtomic && !held.every(mayLose) ? [] : held.filter(mayLose);
    for (const message of chosen) lost.add(keyOf(message));
    const withheld = acks.flatMap(({ group, topic }) => {
      const own = chosen.filter((message) => message.group === group && message.topic === topic);
      const afterKill = async (): Promise<void> =>
        endLeases(
          leader,
          own.slice(0, 1).flatMap((message) => heldBeside(leader, message)),
        );
      return kills.withhold(`${group} ${topic}`, own.length, afterKill) ?? [];
    });
    await Promise.all(withheld);
    await endLeases(leader, chosen);
  };
  const runAck: typeof ack.run = (leader, request, reply) =>
    isTarget(request)
      ? void lose(leader, [request], false).then(() => plain.run(leader, request, reply))
      : plain.run(leader, request, reply);
  const runCommit: typeof commit.run = (leader, request, reply) =>
    request.acks.every(isTarget)
      ? void lose(leader, request.acks, true).then(() => atomic.run(leader, request, reply))
      : atomic.run(leader, request, reply);
  Object.assign(ack, { run: runAck });
  Object.assign(commit, { run: runCommit });
}

function isTarget({ group, topic }: AckRequest): boolean {
  return !isExempt(group) && groupOfDeadLetters(topic) === undefined;
}

function keyOf({ group, topic, handle }: Held): string {
  return `${group} ${topic} ${handle.queueId} ${handle.offset}`;
}

function hasAttemptLeft({ lease, sparedFrom }: Held): boolean {
  return lease.attempt < sparedFrom;
}

/** Returns the request's messages whose leases still exist. */
async function heldIn(leader: Leader, { group, topic, entries }: AckRequest): Promise<readonly Held[]> {
  const sparedFrom = await new Promise<number>((resolve) =>
    leader.consumerGroups.settings(group, (settings) =>
      resolve(settings.kind === 'done' ? Math.min(attemptsMax, settings.value.maxAttempts) : 0),
    ),
  );
  return runsOf(entries).flatMap(({ handle, count }) => {
    if (handle === undefined) return [];
    const leases = leader.sends.topic(topic)?.progress(group, handle.queueId)?.leases;
    return offsetsOf(handle.offset, count).flatMap((offset) => {
      const lease = leases?.get(offset);
      // Only the MQTT front knows whether a shared subscription's QoS allows a duplicate.
      if (lease?.generation !== handle.generation || lease.clientId.startsWith(mqttConsumerPrefix)) return [];
      return { group, topic, handle: { ...handle, offset }, lease, sparedFrom };
    });
  });
}

/** Returns what the message's process holds of the same topic. After a kill, the test would otherwise wait for these leases to expire. */
function heldBeside({ sends }: Leader, message: Held): readonly Held[] {
  const { group, topic, handle } = message;
  const process = processOf(message.lease.clientId);
  const queues = sends.topic(topic)?.groups.get(group) ?? [];
  return queues
    .filter((progress) => progress !== undefined)
    .flatMap((progress) =>
      runsHeldBy(process, progress).flatMap(({ offset: first, count, lease }) =>
        offsetsOf(first, count).map((offset) => ({
          ...message,
          lease,
          handle: { ...handle, queueId: progress.ref.queueId, offset, generation: lease.generation },
        })),
      ),
    )
    .filter(hasAttemptLeft);
}

function offsetsOf(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => first + index);
}

async function endLeases({ giveBacks }: Leader, messages: readonly Held[]): Promise<void> {
  await Promise.all(
    messages.map(
      async ({ group, topic, handle }) =>
        new Promise((resolve) =>
          giveBacks.giveBack(
            { group, topic, handle: formatHandle(handle), count: 1, invisibleMs: 0 },
            resolve,
          ),
        ),
    ),
  );
}
