export const actions = ['pub', 'sub', 'admin'] as const;
export type Action = (typeof actions)[number];
export const resources = ['topic', 'group', 'mqtt'] as const;
export type ResourceKind = (typeof resources)[number];
export const effects = ['allow', 'deny'] as const;
export type Effect = (typeof effects)[number];
export const matches = ['exact', 'prefix'] as const;
export type Match = (typeof matches)[number];

export interface RuleKey {
  readonly effect: Effect;
  readonly resource: ResourceKind;
  readonly match: Match;
  /**
   * A topic or consumer group name (`name` or `namespace%name`), an MQTT topic name, or a prefix of such a name. The empty prefix
   * matches all names. An MQTT topic name may contain the variables `${clientId}` and `${user}`, and the wildcards `+` and `#`.
   */
  readonly name: string;
}
export interface AccessRule extends RuleKey {
  readonly actions: readonly Action[];
}

/** A user account and its access rules. The user's secret key is not included. */
export interface UserInfo {
  readonly name: string;
  readonly administrator: boolean;
  readonly enabled: boolean;
  readonly rules: readonly AccessRule[];
}

/**
 * Whether the user may perform the action on the named resource. A deny rule overrides any allow rule, and anything that no rule
 * allows is denied. An enabled administrator may do everything.
 */
export function mayUser(user: UserInfo, action: Action, resource: ResourceKind, name: string): boolean {
  if (!user.enabled || user.administrator) return user.enabled;
  return rulesAllow(user.rules, action, resource, name);
}

/** Whether a deny rule refuses a subject of the user. Such a rule also applies to an administrator. */
export function refusesSubject(rules: readonly AccessRule[], subject: string): boolean {
  return rules.some(
    ({ effect, resource, match, name }) =>
      effect === 'deny' &&
      String(resource) === 'subject' &&
      (match === 'prefix' ? subject.startsWith(name) : subject === name),
  );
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
  if (hasWildcard(rule)) return wildcardsCover(rule, name);
  return rule.match === 'prefix' ? name.startsWith(rule.name) : name === rule.name;
}

/** Whether the rule has an MQTT wildcard, which requires data format 7. */
export function hasWildcard({ resource, name }: RuleKey): boolean {
  return resource === 'mqtt' && (name.endsWith('#') || name.includes('+'));
}

/** Whether a rule covers an MQTT topic name, or every name that a topic filter matches. */
function wildcardsCover({ match, name: pattern }: RuleKey, name: string): boolean {
  if (name.startsWith('$') && !pattern.startsWith('$')) return false;
  let at = 0;
  for (let index = 0; index < pattern.length; index += 1) {
    const char = pattern[index];
    if (char === '#') return true;
    if (char === '+' && name[at] !== '#') at = levelEnd(name, at);
    else if (char === name[at]) at += 1;
    else return at === name.length && pattern.startsWith('/#', index);
  }
  return match === 'prefix' || at === name.length;
}

function levelEnd(name: string, from: number): number {
  const slash = name.indexOf('/', from);
  return slash < 0 ? name.length : slash;
}

/** Formats the names that a rule covers. A trailing `*` marks a prefix. */
export function namePattern({ match, name }: Pick<RuleKey, 'match' | 'name'>): string {
  return match === 'prefix' ? `${name}*` : name;
}

/** Parses the result of `namePattern`. */
export function parsePattern(pattern: string): Pick<RuleKey, 'match' | 'name'> {
  return pattern.endsWith('*')
    ? { match: 'prefix', name: pattern.slice(0, -1) }
    : { match: 'exact', name: pattern };
}

/** Formats a rule's resource as `flotilla acl` accepts it, such as `topic:orders*`. */
export function patternOf(rule: RuleKey): string {
  return `${rule.resource}:${namePattern(rule)}`;
}

/** Separates the `mqtt` rules from the others. Releases before data format 6 fail on a list of rules that contains one. */
export function splitRules(all: readonly AccessRule[]): Record<'rules' | 'mqttRules', readonly AccessRule[]> {
  return {
    rules: all.filter(({ resource }) => resource !== 'mqtt'),
    mqttRules: all.filter(({ resource }) => resource === 'mqtt'),
  };
}

export function isAction(text: string): text is Action {
  return actions.some((action) => action === text);
}

export function isResource(text: string): text is ResourceKind {
  return resources.some((resource) => resource === text);
}

export const userCharsMax = 64;
export const userPattern = new RegExp(`^[a-zA-Z0-9._-]{1,${userCharsMax}}$`);

/** Returns why a user name is invalid, or undefined if it is valid. */
export function userNameFault(name: string): string | undefined {
  return userPattern.test(name)
    ? undefined
    : 'a user name must consist of 1 to 64 letters, digits, ".", "_" or "-"';
}

/** Returns why a secret key is invalid, or undefined if it is valid. */
export function secretFault(secretKey: string): string | undefined {
  return /^\S{16,256}$/.test(secretKey)
    ? undefined
    : 'a secret key must have 16 to 256 characters and no spaces';
}

export interface Accounts {
  readonly users: readonly UserInfo[];
  /** The access key in the server's `auth.adminFile`, or '' if the server's release does not report it. */
  readonly fileAdministrator: string;
}

/** Explains why a stored user has no effect if it has the same name as the administrator from `auth.adminFile`. */
export function shadowedNotice(name: string): string {
  return `"${name}" is the administrator from auth.adminFile; a stored user with this name cannot log in, and changing it does not affect that administrator`;
}
