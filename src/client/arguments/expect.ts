import { isDate } from 'node:util/types';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { warnOfUnknownOption } from './warnings.ts';

/**
 * Validates an argument. Returns undefined if the value is valid. Otherwise returns the problem, prefixed with the path to the
 * invalid part, as in `.delayMs: expected ...`.
 */
export type Rule = (value: unknown) => string | undefined;

/** The validation rules for an object of type `T`, with one rule for each property. */
export type Rules<T> = { readonly [Name in keyof T]-?: Rule } & Readonly<Record<string, Rule>>;

/**
 * Validates an argument at run time, because JavaScript callers have no type checking.
 * @throws FlotillaError INVALID_ARGUMENT
 */
export function expect(name: string, value: unknown, rule: Rule): void {
  const fault = rule(value);
  if (fault !== undefined) throw new FlotillaError('INVALID_ARGUMENT', `${name}${fault}`);
}

export function expected(what: string, isRight: (value: unknown) => boolean): Rule {
  return (value) => (isRight(value) ? undefined : `: expected ${what}, not ${shown(value)}`);
}

export const anything: Rule = () => undefined;
export const text = expected('a string', (value) => typeof value === 'string');
export const flag = expected('true or false', (value) => typeof value === 'boolean');
export const callback = expected('a function', (value) => typeof value === 'function');
export const date = expected('a Date in 1970 or later', (value) => isDate(value) && value.getTime() >= 0);

export function named(what: string): Rule {
  return expected(`the name of ${what}`, (value) => typeof value === 'string' && value !== '');
}

export function oneOf(...words: readonly string[]): Rule {
  return expected(words.join(' or '), (value) => words.some((word) => word === value));
}

export function whole(least: number, most = Number.MAX_SAFE_INTEGER): Rule {
  const range = most === Number.MAX_SAFE_INTEGER ? `of ${least} or more` : `from ${least} to ${most}`;
  return expected(
    `a whole number ${range}`,
    (value) => Number.isSafeInteger(value) && Number(value) >= least && Number(value) <= most,
  );
}

/** The longest duration, in milliseconds, that can be added to a timestamp without losing precision. */
const farthestMs = Number.MAX_SAFE_INTEGER / 2;

/** Returns a rule that validates a duration in milliseconds. Fractions are accepted, because computed durations often have them. */
export function milliseconds(least: number, most = farthestMs): Rule {
  return expected(
    `${least} ${most === farthestMs ? 'or more' : `to ${most}`} milliseconds`,
    (value) => typeof value === 'number' && value >= least && value <= most,
  );
}

export function optional(rule: Rule): Rule {
  return (value) => (value === undefined ? undefined : rule(value));
}

export function listOf(rule: Rule): Rule {
  return (value) => {
    if (!Array.isArray(value)) return `: expected an array, not ${shown(value)}`;
    const list: readonly unknown[] = value;
    for (const [at, item] of list.entries()) {
      const fault = rule(item);
      if (fault !== undefined) return `[${at}]${fault}`;
    }
    return undefined;
  };
}

/** Returns a rule that validates an object's properties. Properties without a rule are ignored. */
export function shape<T>(rules: Rules<T>): Rule {
  const parts = Object.entries<Rule>(rules);
  return (value) => {
    if (!isObject(value)) return notAnObject(value);
    for (const [name, rule] of parts) {
      const fault = rule(value[name]);
      if (fault !== undefined) return `.${name}${fault}`;
    }
    return undefined;
  };
}

/**
 * Returns a rule that validates an options object. Unlike `shape`, the rule emits a warning if a plain object has an unknown
 * property.
 * @param owner the name of the call that accepts the options, for use in the warning
 */
export function options<T>(owner: string, rules: Rules<T>): Rule {
  const rule = shape(rules);
  const names = Object.keys(rules);
  const known = new Set(names);
  return (value) => {
    if (isObject(value))
      for (const name in value) {
        if (known.has(name) || value[name] === undefined || !isPlain(value)) continue;
        // Reject a misspelled `dryRun`. If it were ignored, the call would make a change that the caller only wanted to preview.
        if (value[name] === true && known.has('dryRun') && /^dry[-_]?run$/i.test(name))
          return `.${name}: the option is spelled dryRun`;
        warnOfUnknownOption(owner, name, names);
      }
    return rule(value);
  };
}

/** Returns whether the value is a plain object, including one from another JavaScript realm such as a Jest sandbox. */
function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Returns a rule for an object with arbitrary keys, which applies `rule` to each of the object's values. */
export function mapOf(rule: Rule): Rule {
  return (value) => {
    if (!isObject(value)) return notAnObject(value);
    for (const [name, part] of Object.entries(value)) {
      const fault = rule(part);
      if (fault !== undefined) return `.${name}${fault}`;
    }
    return undefined;
  };
}

function notAnObject(value: unknown): string {
  return `: expected an object, not ${shown(value)}`;
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

const shownMax = 60;

/** Formats a value for an error message. */
export function shown(value: unknown): string {
  if (typeof value === 'string') return value.length > shownMax ? 'a long string' : JSON.stringify(value);
  if (typeof value === 'function') return 'a function';
  if (isDate(value)) return 'an invalid or out-of-range Date';
  if (value instanceof Promise) return 'a promise; is an await missing?';
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'an array' : 'an object';
  return String(value);
}
