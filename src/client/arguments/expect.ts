import { isDate } from 'node:util/types';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { warnOfUnknownOption } from './warnings.ts';

/**
 * What an argument must be. Answers what is wrong with a value, with the way to the wrong part in front:
 * `.delayMs: expected ...`. Undefined: nothing.
 */
export type Rule = (value: unknown) => string | undefined;

/** One rule for each property. */
export type Rules<T> = { readonly [Name in keyof T]-?: Rule } & Readonly<Record<string, Rule>>;

/**
 * Checks an argument: callers in JavaScript have no types.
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
export const text = expected('text', (value) => typeof value === 'string');
export const flag = expected('true or false', (value) => typeof value === 'boolean');
export const callback = expected('a function', (value) => typeof value === 'function');
export const date = expected('a Date from 1970 on', (value) => isDate(value) && value.getTime() >= 0);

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

/** Clocks still count exactly that far ahead. */
const farthestMs = Number.MAX_SAFE_INTEGER / 2;

/** Also parts of a millisecond: who computes a time may get them. */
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

/** Properties without a rule are nobody's business. */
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

/** A `shape` for options: a plain object with an unknown property causes a warning. @param owner what takes the options */
export function options<T>(owner: string, rules: Rules<T>): Rule {
  const rule = shape(rules);
  const names = Object.keys(rules);
  const known = new Set(names);
  return (value) => {
    if (isObject(value))
      for (const name in value) {
        if (known.has(name) || value[name] === undefined || !isPlain(value)) continue;
        // Ignoring this one would make a change that the caller only wanted to preview.
        if (value[name] === true && known.has('dryRun') && /^dry[-_]?run$/i.test(name))
          return `.${name}: write dryRun`;
        warnOfUnknownOption(owner, name, names);
      }
    return rule(value);
  };
}

/** Also recognizes the plain objects of another realm, such as a Jest sandbox. */
function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** An object with any names, whose values follow one rule. */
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

/** A value as an error shows it. */
export function shown(value: unknown): string {
  if (typeof value === 'string') return value.length > shownMax ? 'a long text' : JSON.stringify(value);
  if (typeof value === 'function') return 'a function';
  if (isDate(value)) return 'another Date';
  if (value instanceof Promise) return 'a promise; is an await missing?';
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'an array' : 'an object';
  return String(value);
}
