import { createHash } from 'node:crypto';
import { done, refused, unknown, type Outcome, type Refusal } from '../../errors/outcome.ts';
import { overCommitLimit } from '../../model/commit-limits.ts';
import { ownersOf } from '../../model/placement.ts';
import type { CommitRequest } from '../../store/api.ts';
import { firstTopicOf } from '../../store/leader/commits/commits.ts';
import { authorize, type Rights } from '../access/rights.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import type { Clients } from '../clients/clients.ts';
import { findTopic } from '../gateway-state.ts';
import { commit } from '../operations/commit.ts';
import type { PreparedMessages } from '../validate/prepare.ts';
import { reviewRefusal } from './commit-refusal.ts';

export interface Commit extends CommitRequest {
  readonly sends: readonly PreparedMessages[];
}

/**
 * The keys of the commits that may have taken effect. The refusal of a retry does not prove otherwise, because the earlier attempt
 * may still be in flight, or its key may have left the dedup window.
 */
const maybeStored = new WeakSet<Buffer>();

/** Implements `Caller.commit`. */
export async function commitAs(
  {
    backend,
    clients,
  }: { readonly backend: ClusterBackend; readonly clients: Pick<Clients, 'closedRefusal'> },
  rights: Rights,
  request: Commit,
  limits: CallLimits,
): Promise<Outcome<null>> {
  const isRetry = maybeStored.has(request.key);
  maybeStored.add(request.key);
  const outcome =
    clients.closedRefusal() ??
    authorizeAll(rights, request) ??
    requestProblem(request) ??
    (await store(backend, request, limits));
  if (outcome.kind !== 'refused') return outcome;
  if (isRetry)
    return unknown(
      `an earlier attempt may have succeeded, and the retry failed with ${outcome.code}: ${outcome.message}`,
    );
  maybeStored.delete(request.key);
  return outcome;
}

function authorizeAll(rights: Rights, { sends, acks }: Commit): Refusal | undefined {
  return [
    ...sends.map(({ topic }) => authorize(rights, 'pub', 'topic', topic)),
    ...acks.map(
      ({ topic, group }) =>
        authorize(rights, 'sub', 'group', group) ?? authorize(rights, 'sub', 'topic', topic),
    ),
  ].find((refusal) => refusal !== undefined);
}

function requestProblem({ key, sends, acks }: Commit): Refusal | undefined {
  if (key.length !== 16) return refused('INVALID_ARGUMENT', 'the key of a commit must have 16 bytes');
  const acked = acks.flatMap(({ entries }) => entries.map(({ count = 1 }) => count));
  const counts = sends.map(({ count }) => count);
  const sizes = sends.map(({ records }) => records.length);
  return (
    overCommitLimit('messages', counts) ??
    overCommitLimit('acknowledgements', acked) ??
    overCommitLimit('bytes', sizes)
  );
}

async function store(backend: ClusterBackend, given: Commit, limits: CallLimits): Promise<Outcome<null>> {
  const acks = given.acks.filter(({ entries }) => entries.length > 0);
  if (acks.length === 0 && given.sends.length === 0) return done(null);
  // Keys share the dedup window with message ids. Without the hash, a client could pick a key that suppresses another's message.
  const key = createHash('sha256').update(given.key).digest().subarray(0, 16);
  const request = { key, sends: given.sends, acks };
  const outcome = await (acks.length > 0
    ? backend.call(commit, request, limits)
    : atOwner(backend, request, limits));
  return outcome.kind === 'refused' ? reviewRefusal(backend, request, outcome, limits) : outcome;
}

/** Routes a commit without receipt handles to the broker group that stores its first topic's new messages. */
async function atOwner(
  backend: ClusterBackend,
  request: CommitRequest,
  limits: CallLimits,
): Promise<Outcome<null>> {
  const found = await findTopic(backend, firstTopicOf(request), limits);
  if (found.kind !== 'done') return found;
  const { placement } = found.value;
  const owner = placement && ownersOf(placement)[0];
  if (owner === undefined) return backend.call(commit, request, limits);
  const route = { to: 'broker group', brokerGroup: () => owner, topic: firstTopicOf } as const;
  return backend.call({ ...commit, route }, request, limits);
}
