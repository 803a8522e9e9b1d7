import { randomBytes } from 'node:crypto';
import { done, mapDone, refused, type Checked, type Outcome, type Refusal } from '../../errors/outcome.ts';
import { groupKey, shorten, validated, writtenName } from '../../gateway/api.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { destinationName } from '../../model/destination-names.ts';
import { subscriptionGroup } from '../../model/generated-groups.ts';
import type { StoredSubscription } from '../../model/sessions/claims.ts';
import type { HeldClaim } from './claims.ts';
import type { ConsumerOptions, NamedSubscription, SubscriptionName } from './contracts.ts';
import { destinationLimits } from './limits.ts';
import type { ClientScope } from './scope.ts';

/** Joins a durable or shared subscription. Creates it if it is missing, and replaces it if it is unused and its definition differs. */
export async function joinSubscription(
  scope: ClientScope,
  named: NamedSubscription,
  definition: Pick<StoredSubscription, 'topic' | 'selector' | 'noLocal'>,
): Promise<Outcome<HeldClaim>> {
  const { isDurable, isShared } = named;
  const { topic, noLocal = false } = definition;
  if (
    noLocal &&
    ![topic, scope.store.topic].every((one) => scope.store.hasFormat(one, dataFormats.destinations))
  )
    return refused(
      'UNSUPPORTED',
      `noLocal on a durable subscription needs data format ${dataFormats.destinations}; run flotilla cluster finalize-upgrade`,
    );
  const group = subscriptionGroup(topic, named.name, randomBytes(6).toString('hex'));
  const valid = validated(() => groupKey(writtenName(group), ''));
  if (valid.kind === 'refused') return valid;
  const subscription = { group, isDurable, isShared, ...definition };
  const name = authorize(scope, subscription) ?? claimName(scope, named, isDurable);
  if (name.kind === 'refused') return name;
  const title = `subscription ${shorten(named.name)}`;
  const lockedText = isShared
    ? `${title} has consumers with another topic or selector; close them first`
    : `${title} already has a consumer; close it, or use a shared subscription`;
  const otherKind = refused(
    'RESOURCE_LOCKED',
    `${title} exists and is ${isShared ? 'not ' : ''}shared; unsubscribe first, or choose another name`,
  );
  return scope.claims.hold(
    {
      name: name.value,
      user: scope.caller.user,
      subscription,
      lockedText,
      authorize: (stored) =>
        authorizeStored(scope, stored) ?? (stored.isShared === isShared ? undefined : otherKind),
    },
    scope.fail,
  );
}

export async function findSubscription(
  scope: ClientScope,
  named: SubscriptionName,
): Promise<Outcome<ConsumerOptions | undefined>> {
  const name = claimName(scope, named, true);
  const found =
    name.kind === 'done' ? await scope.retry((limits) => scope.store.findClaim(name.value, limits)) : name;
  const stored = found.kind === 'done' ? (found.value?.subscription ?? null) : null;
  if (stored === null) return mapDone(found, () => undefined);
  return (
    authorizeStored(scope, stored) ??
    done({
      destination: { kind: 'topic', name: destinationName(stored.topic) },
      selector: stored.selector === '' ? undefined : stored.selector,
      ...(stored.noLocal === true && { noLocal: true }),
      subscription: {
        name: named.name,
        isGlobal: named.isGlobal,
        isDurable: true,
        isShared: stored.isShared,
      },
    })
  );
}

export async function unsubscribe(scope: ClientScope, named: SubscriptionName): Promise<Outcome<null>> {
  const name = claimName(scope, named, true);
  if (name.kind === 'refused') return name;
  const found = await findSubscription(scope, named);
  if (found.kind !== 'done') return found;
  const title = `durable subscription ${shorten(named.name)}`;
  if (found.value === undefined)
    return refused('GROUP_NOT_FOUND', `${title} does not exist; check the name and the client id`);
  return scope.claims.delete({
    name: name.value,
    user: scope.caller.user,
    subscription: null,
    lockedText: `${title} has a consumer; close it before you unsubscribe`,
    authorize: (stored) => authorizeStored(scope, stored),
  });
}

/** In JMS, a durable and a non-durable subscription with the same name are unrelated. */
function claimName(
  { clientId }: ClientScope,
  { name, isGlobal }: SubscriptionName,
  isDurable: boolean,
): Checked<string> {
  const { nameChars } = destinationLimits;
  if (name === '' || name.length > nameChars)
    return refused('INVALID_ARGUMENT', `a subscription name must have 1 to ${nameChars} characters`);
  const owner = isGlobal ? '' : clientId.replaceAll(/[%/]/g, encodeURIComponent);
  return done(`${isDurable ? 'durable' : 'shared'}/${owner}/${name}`);
}

function authorize({ caller }: ClientScope, { topic, group }: StoredSubscription): Refusal | undefined {
  const onTopic = caller.authorize('sub', 'topic', topic);
  if (onTopic !== undefined) return onTopic;
  const onGroup = caller.authorize('sub', 'group', group);
  if (onGroup?.code !== 'FORBIDDEN') return onGroup;
  const prefix = group.slice(0, group.lastIndexOf('-') + 1);
  return refused('FORBIDDEN', `${onGroup.message}; the name ends in a random id, so allow group:${prefix}*`);
}

/** The refusal does not name the topic, because another user may have created the subscription. */
function authorizeStored(scope: ClientScope, stored: StoredSubscription): Refusal | undefined {
  return authorize(scope, stored) === undefined
    ? undefined
    : refused(
        'FORBIDDEN',
        `user ${scope.caller.user} lacks the right "sub" on the topic or consumer group of the existing subscription`,
      );
}
