import { refused, type Refusal } from '../../errors/outcome.ts';
import {
  actions,
  rulesAllow,
  type AccessRule,
  type Action,
  type ResourceKind,
} from '../../model/identity/access.ts';
import { nameLimits } from '../../model/mqtt/names.ts';
import type { Subject } from '../../model/identity/subjects.ts';

/**
 * The access rights of an authenticated client. They reflect the user's current rules, so a change takes effect even on streams
 * that are already open.
 */
export interface Rights {
  /** The user's access key, or '' if authentication is disabled. */
  readonly user: string;
  /** The name of the user's device that has logged in. @default the user itself has logged in */
  readonly device?: string;
  /** Whom the login's token or certificate identifies. @default the login used neither */
  readonly subject?: Subject | undefined;
  /** Whether the login used a secret key that has since been replaced or removed. @default false */
  readonly usesOldSecret?: boolean | undefined;
  /** Why the token or certificate no longer authenticates the subject. The login is then revoked. */
  readonly lapse?: string | undefined;
  /** The same rights without the expiry of the token or certificate, for what a client holds across renewals. @default these rights */
  readonly lasting?: Rights;
  /** Whether the caller may manage users, membership and leadership. */
  readonly administrator: boolean;
  /** The user's current rules, or undefined if the login is revoked or its user is not a stored user. Any change of the user replaces the array. */
  readonly rules?: readonly AccessRule[] | undefined;
  /** Whether the login has lost all rights for good, because its user was deleted, disabled or evicted. @default false */
  readonly isRevoked?: boolean | undefined;
  /** If present, `rules` and `isRevoked` change only when one of the returned values does. Many logins share one function. */
  readonly dependencies?: Dependencies;
  may(action: Action, resource: ResourceKind, name: string): boolean;
}

export const allRights: Rights = { user: '', administrator: true, may: () => true };

/** Adds the right `pub` on one topic, for as long as the user may send or receive anything. */
export function withPublicTopic(rights: Rights, topic: string): Rights {
  return {
    user: rights.user,
    get subject() {
      return rights.subject;
    },
    get usesOldSecret() {
      return rights.usesOldSecret;
    },
    get lapse() {
      return rights.lapse;
    },
    get administrator() {
      return rights.administrator;
    },
    get isRevoked() {
      return rights.isRevoked;
    },
    get rules() {
      return rights.rules;
    },
    may: (action, resource, name) =>
      rights.may(action, resource, name) ||
      (action === 'pub' &&
        resource === 'topic' &&
        name === topic &&
        authorizeMessaging(rights) === undefined),
  };
}

/** Caches `allowsMessaging`. Changing a user replaces its array of rules. */
const messagingRules = new WeakMap<readonly AccessRule[], boolean>();

/** Returns a refusal unless the caller may send to or receive from at least one topic or MQTT topic name (S43). */
export function authorizeMessaging(rights: Rights): Refusal | undefined {
  const { user, administrator, rules = [] } = rights;
  if (administrator) return undefined;
  if (!messagingRules.has(rules)) messagingRules.set(rules, allowsMessaging(rules));
  return messagingRules.get(rules) === true
    ? undefined
    : (revocationOf(rights) ??
        refused('FORBIDDEN', `user ${user} lacks the right "pub" or "sub" on any topic`));
}

function allowsMessaging(rules: readonly AccessRule[]): boolean {
  return rules.some(({ effect, resource, match, name }) => {
    if (effect === 'deny' || (resource !== 'topic' && resource !== 'mqtt')) return false;
    // No name contains NUL or has this many levels, so a deny rule matches this example only if it covers the whole prefix.
    const example = match === 'prefix' ? name + '\0/'.repeat(nameLimits.levels) : name;
    return rulesAllow(rules, 'pub', resource, example) || rulesAllow(rules, 'sub', resource, example);
  });
}

/** Returns a refusal unless the caller has at least one of the `needed` rights on the resource. */
export function authorize(
  rights: Rights,
  needed: Action | readonly Action[],
  resource: ResourceKind,
  name: string,
): Refusal | undefined {
  const isOne = typeof needed === 'string';
  if (isOne ? rights.may(needed, resource, name) : needed.some((one) => rights.may(one, resource, name)))
    return undefined;
  const right = isOne ? needed : needed.join('" or "');
  return (
    revocationOf(rights) ??
    refused('FORBIDDEN', `user ${rights.user} lacks the right "${right}" on ${resource} ${name}`)
  );
}

/** Returns a refusal if the caller's login is revoked. */
export function revocationOf(rights: Rights): Refusal | undefined {
  if (rights.isRevoked !== true) return undefined;
  const { user, device, lapse } = rights;
  if (lapse !== undefined) return refused('UNAUTHORIZED', lapse);
  const other =
    device === undefined ? 'its secret key was revoked' : `its device ${device} was deleted or replaced`;
  return refused(
    'UNAUTHORIZED',
    `user ${user} was deleted or disabled, or ${other}; connect again with valid credentials`,
  );
}

/** Returns a refusal unless the caller is an administrator. */
export function authorizeAdministrator(rights: Rights): Refusal | undefined {
  if (rights.administrator) return undefined;
  const { lapse, user } = rights;
  return lapse === undefined
    ? refused('FORBIDDEN', `user ${user} is not an administrator`)
    : refused('UNAUTHORIZED', lapse);
}

/** Whether the caller has any right on the topic. */
export function maySeeTopic(rights: Rights, topic: string): boolean {
  return actions.some((action) => rights.may(action, 'topic', topic));
}

/** Whether the caller has a right on at least one topic name that starts with the prefix, whether or not that topic exists. */
export function maySeePrefix(rights: Rights, prefix: string): boolean {
  const { administrator, rules = [] } = rights;
  return (
    administrator ||
    rules.some(({ effect, resource, match, name }) => {
      if (effect === 'deny' || resource !== 'topic') return false;
      // No name contains NUL, so a deny rule matches this example only if it covers the whole prefix.
      const example = match === 'exact' ? name : `${prefix.startsWith(name) ? prefix : name}\0`;
      return example.startsWith(prefix) && maySeeTopic(rights, example);
    })
  );
}

export function maySeeGroup(rights: Rights, group: string): boolean {
  return rights.may('sub', 'group', group) || rights.may('admin', 'group', group);
}

export type Dependencies = () => readonly unknown[];
