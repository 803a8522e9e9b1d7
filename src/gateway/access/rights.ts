import { refused, type Refusal } from '../../errors/outcome.ts';
import type { User } from '../../store/settings/access-codec.ts';
import { actions, type AccessRule, type Action, type ResourceKind } from '../../model/access.ts';

/**
 * The access rights of an authenticated client. They reflect the user's current rules, so a change takes effect even on streams
 * that are already open.
 */
export interface Rights {
  /** The user's access key, or '' if authentication is disabled. */
  readonly user: string;
  /** Whether the caller may manage users, membership and leadership. */
  readonly administrator: boolean;
  /** The user's current rules, or undefined if the user is disabled, deleted or not a stored user. */
  readonly rules?: readonly AccessRule[] | undefined;
  may(action: Action, resource: ResourceKind, name: string): boolean;
}

export const allRights: Rights = { user: '', administrator: true, may: () => true };

/** Adds the right `pub` on one topic, for as long as the user is enabled. */
export function withPublicTopic(rights: Rights, topic: string): Rights {
  return {
    user: rights.user,
    get administrator() {
      return rights.administrator;
    },
    get rules() {
      return rights.rules;
    },
    may: (action, resource, name) =>
      rights.may(action, resource, name) ||
      (action === 'pub' && resource === 'topic' && name === topic && rights.rules !== undefined),
  };
}

/**
 * Whether the user may perform the action on the named resource. A deny rule overrides any allow rule, and anything that no rule
 * allows is denied. An enabled administrator may do everything.
 */
export function mayUser(user: User, action: Action, resource: ResourceKind, name: string): boolean {
  if (!user.enabled || user.administrator) return user.enabled;
  return rulesAllow(user.rules, action, resource, name);
}

/** Whether an allow rule matches the action and the named resource, and no deny rule does. */
export function rulesAllow(
  rules: readonly AccessRule[],
  action: Action,
  resource: ResourceKind,
  name: string,
): boolean {
  let allowed = false;
  for (const rule of rules) {
    if (!rule.actions.includes(action) || !concerns(rule, resource, name)) continue;
    if (rule.effect === 'deny') return false;
    allowed = true;
  }
  return allowed;
}

function concerns(rule: AccessRule, resource: ResourceKind, name: string): boolean {
  if (rule.resource !== resource) return false;
  return rule.match === 'prefix' ? name.startsWith(rule.name) : name === rule.name;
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
  return refused('FORBIDDEN', `user ${rights.user} lacks the right "${right}" on ${resource} ${name}`);
}

/** Returns a refusal unless the caller is an administrator. */
export function authorizeAdministrator(rights: Rights): Refusal | undefined {
  return rights.administrator
    ? undefined
    : refused('FORBIDDEN', `user ${rights.user} is not an administrator`);
}

/** Whether the caller has any right on the topic. */
export function maySeeTopic(rights: Rights, topic: string): boolean {
  return actions.some((action) => rights.may(action, 'topic', topic));
}

export function maySeeGroup(rights: Rights, group: string): boolean {
  return rights.may('sub', 'group', group) || rights.may('admin', 'group', group);
}
