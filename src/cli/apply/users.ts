import { resolve } from 'node:path';
import type { AdminClient } from '../../client/admin/admin-client.ts';
import { expandHome } from '../../config/home-path.ts';
import { decodeText } from '../../config/text-file.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import {
  effects,
  patternOf,
  secretFault,
  shadowedNotice,
  userNameFault,
  type AccessRule,
  type UserInfo,
} from '../../model/access.ts';
import { ruleFrom } from '../../proto/admin-wire.ts';
import { parseResource } from '../access/rules.ts';
import { readFile } from '../shared/user-files.ts';
import { several } from '../shared/table.ts';
import {
  callerOf,
  actionFor,
  changesBetween,
  invalid,
  planEach,
  warnOfOmitted,
  type Planning,
  type Settings,
  type Step,
} from './plan.ts';
import type { Declaration, Declarations } from './resource-file.ts';
import { actionsOf, ruleChanges, ruleName } from './rule-changes.ts';
import type { UserSpec } from './schema.ts';

const newUser: UserInfo = { name: '', administrator: false, enabled: true, rules: [] };

interface UserChange {
  /** Undefined if the user does not exist. */
  readonly current: UserInfo | undefined;
  readonly wanted: UserInfo;
  readonly secretKey: string | undefined;
}

export async function planUsers(planning: Planning, declarations: Declarations<UserSpec>): Promise<Step[]> {
  // An empty section must also work on a cluster without authentication.
  if (declarations.size === 0) return [];
  const { admin } = planning;
  const { users, fileAdministrator } = await admin.accounts();
  const caller = await callerOf(planning);
  const changes = await planEach(planning, declarations, (declaration): UserChange => {
    const { name, spec } = declaration;
    const fault = userNameFault(name);
    if (fault !== undefined) throw invalid(fault);
    if (name === fileAdministrator) throw invalid(shadowedNotice(name));
    const current = users.find((user) => user.name === name);
    if (current === undefined && spec.secretFile === undefined)
      throw invalid('the user does not exist yet, so it needs a secretFile');
    const wanted = wantedUser(current ?? newUser, declaration);
    if (name === caller && !(wanted.administrator && wanted.enabled))
      throw invalid(
        "this would lock out the user who runs the command; use another administrator's credentials",
      );
    warnOfOmitted(planning, declaration, summaryOf(newUser), summaryOf(wanted));
    return { current, wanted, secretKey: readSecret(declaration) };
  });
  const matching = await matchingSecrets(admin, changes);
  return changes.map((change) =>
    stepOf(admin, matching.includes(change.wanted.name) ? { ...change, secretKey: undefined } : change),
  );
}

function wantedUser(current: UserInfo, { name, spec }: Declaration<UserSpec>): UserInfo {
  const rules = effects.flatMap((effect): AccessRule[] => {
    const declared = spec[effect];
    if (declared === undefined) return current.rules.filter((rule) => rule.effect === effect);
    return Object.entries(declared).map(([resource, actions]) =>
      ruleFrom({ effect, ...parseResource(resource), actions: [...actions] }),
    );
  });
  return {
    name,
    administrator: spec.admin ?? current.administrator,
    enabled: spec.enabled ?? current.enabled,
    rules,
  };
}

/** Reads a secret key. The file may also be the user's credentials file, which contains `NAME:SECRET_KEY`. */
function readSecret({ name, spec, directory }: Declaration<UserSpec>): string | undefined {
  if (spec.secretFile === undefined) return undefined;
  const path = resolve(directory, expandHome(spec.secretFile));
  const text = decodeText(readFile(path, 'secretFile'), path).trim();
  const secret = text.startsWith(`${name}:`) ? text.slice(name.length + 1) : text;
  const fault = secretFault(secret);
  if (fault !== undefined) throw invalid(`${path}: ${fault}`);
  return secret;
}

/** Returns the users who already have their declared secret key. An older server cannot compare keys, so all are set again. */
async function matchingSecrets(
  admin: AdminClient,
  changes: readonly UserChange[],
): Promise<readonly string[]> {
  const users = changes.flatMap(({ current, secretKey }) =>
    current === undefined || secretKey === undefined ? [] : { name: current.name, secretKey },
  );
  try {
    return (await admin.call('CompareSecrets', { users })).matching;
  } catch (error) {
    if (FlotillaError.is(error, 'UNSUPPORTED')) return [];
    throw error;
  }
}

function summaryOf({ administrator, enabled, rules }: UserInfo): Settings {
  const [allow, deny] = effects.map((effect) =>
    rules
      .filter((rule) => rule.effect === effect)
      .map(patternOf)
      .join(' '),
  );
  return { admin: administrator, enabled, allow, deny };
}

function ruleSettings({ rules }: UserInfo): Settings {
  return Object.fromEntries(
    rules.map((rule) => [ruleName(rule), actionsOf(rule, rules).join() || undefined]),
  );
}

function stepOf(admin: AdminClient, { current, wanted, secretKey }: UserChange): Step {
  const { name, administrator, enabled } = wanted;
  const before = current ?? newUser;
  const account = changesBetween(
    { admin: before.administrator, enabled: before.enabled },
    { admin: administrator, enabled, secret: secretKey === undefined ? undefined : '(new)' },
  );
  const changes = [...account, ...changesBetween(ruleSettings(before), ruleSettings(wanted))];
  const setAccount = async (): Promise<void> => {
    if (account.length > 0) await admin.setUser({ name, administrator, enabled, secretKey });
  };
  const setRules = async (): Promise<void> => {
    for (const rule of ruleChanges(before.rules, wanted.rules))
      await (rule.actions.length > 0 ? admin.setRule(name, rule) : admin.deleteRule(name, rule));
  };
  // A user is disabled before it gains rules, and enabled after it has lost them.
  const run = (): Promise<void> =>
    current === undefined || !enabled ? setAccount().then(setRules) : setRules().then(setAccount);
  return { kind: 'user', name, action: actionFor(current !== undefined, changes), changes, run };
}

export async function pruneUsers(planning: Planning, declarations: Declarations<UserSpec>): Promise<Step[]> {
  const { admin } = planning;
  const { users, fileAdministrator } = await admin.accounts();
  const kept = new Set([...declarations.keys(), fileAdministrator, await callerOf(planning)]);
  return users
    .filter(({ name }) => !kept.has(name))
    .map(({ name, rules }) => {
      const loss = `deletes ${several(rules.length, 'rule')} and any devices and MQTT sessions`;
      return { kind: 'user', name, action: 'delete', changes: [], loss, run: () => admin.deleteUser(name) };
    });
}
