// The form in which topics.ts and groups.ts declare their settings, and the operations that work for any setting.
import { periodProblem, periodForJson } from './periods.ts';
import { parseRetryPolicy, formatRetryPolicy, type RetryPolicy } from './retry-policy.ts';
import { amountPerSecond, parseBytes, parsePeriod, formatPeriod, formatBytes } from './unit-syntax.ts';

export type SettingValue = string | number | boolean | RetryPolicy;

type Kind =
  | {
      readonly kind: 'choice';
      readonly choices: readonly string[];
      /** The choices in the order in which the CLI lists them, if that order differs. */
      readonly helpChoices?: readonly string[];
      readonly default: string;
    }
  /** A whole number from 1 to `max`. */
  | { readonly kind: 'count'; readonly max: number; readonly default: number }
  /** A limit on a number or on a size in bytes, where 0 means no limit. A quota applies per second. */
  | { readonly kind: 'limit' | 'size'; readonly noun: 'quota' | `${string} limit`; readonly default: 0 }
  /** A duration in milliseconds, where 0 means the default. `unlimited` is the word for Infinity. */
  | { readonly kind: 'period'; readonly unlimited: 'forever' | 'never'; readonly default: 0 }
  | { readonly kind: 'retry'; readonly default: RetryPolicy }
  | { readonly kind: 'switch'; readonly default: false };

export type SettingDeclaration = Kind & {
  /** The command-line flag, without its leading dashes. */
  readonly flag: string;
  /** The name of the flag's argument in the help. */
  readonly argument: string;
  readonly help: string;
  /** The setting's name in the dashboard. */
  readonly label: string;
  /** The explanation that the dashboard shows beside the label. */
  readonly hint?: string;
  /** The first data format that can store the setting. Absent if every format can. */
  readonly format?: number;
  /** Whether stored settings include this one even if it has its default value. */
  readonly isRequired?: true;
};

/** Has one declaration for each field of `T`, whose default has the field's type. */
export type SettingTable<T> = {
  readonly [Field in keyof T]-?: SettingDeclaration & { readonly default: T[Field] };
};

export type Setting<T> = SettingDeclaration & {
  /** The setting's name in the SDK, in protobuf messages and in audit records. */
  readonly field: keyof T & string;
  /** The setting's name in resource files and in parsed options, which is its flag in camel case. */
  readonly key: string;
};

/* oxlint-disable typescript/no-generated-empty-object-type -- the rule evaluates Values<T> before T is known */

/** Settings, a change or a protobuf message. The values may not have been validated yet. */
type Values<T> = { readonly [Field in keyof T]?: unknown };

export function rowsOf<T>(table: SettingTable<T>): readonly Setting<T>[] {
  const rows: Setting<T>[] = [];
  for (const field in table) {
    const declaration: SettingDeclaration = table[field];
    const key = declaration.flag.replaceAll(/-./g, (match) => match.slice(1).toUpperCase());
    rows.push({ field, key, ...declaration });
  }
  return rows;
}

/** Builds an object from the value of each setting. `read` must return a value of the setting's kind, or undefined to omit it. */
export function valuesOf<T>(
  settings: readonly Setting<T>[],
  read: (setting: Setting<T>) => unknown,
): Partial<T> {
  const values: Partial<T> = {};
  for (const setting of settings) {
    const value = read(setting);
    if (value !== undefined) Reflect.set(values, setting.field, value);
  }
  return values;
}

/** Returns the setting's value, or its default if `values` omits it. */
export function currentValue<Field extends string>(
  setting: SettingDeclaration & { readonly field: Field },
  values: { readonly [Name in NoInfer<Field>]?: SettingValue | undefined },
): SettingValue {
  return values[setting.field] ?? setting.default;
}

/** Applies a change, and omits the optional settings that then have their default value. */
export function changedValues<T>(
  settings: readonly Setting<T>[],
  current: NoInfer<Values<T>>,
  change: NoInfer<Values<T>> = {},
): Partial<T> {
  return valuesOf<T>(settings, (setting) => {
    const value: unknown = change[setting.field] ?? current[setting.field];
    return setting.isRequired === true || value !== setting.default ? value : undefined;
  });
}

/** Returns the data format that is needed to store the settings that `values` specifies, or 0 if every format can store them. */
export function formatToStore<T>(settings: readonly Setting<T>[], values: NoInfer<Values<T>>): number {
  return Math.max(...settings.map(({ field, format = 0 }) => (values[field] === undefined ? 0 : format)));
}

/** Returns the settings that `values` specifies. An unlimited period becomes `forever`, because JSON cannot represent Infinity. */
export function valuesForJson<T>(settings: readonly Setting<T>[], values: NoInfer<Values<T>>): Values<T> {
  return valuesOf<T>(settings, ({ field }) => {
    const value: unknown = values[field];
    return typeof value === 'number' ? periodForJson(value) : value;
  });
}

/**
 * Parses the text of a flag or a form field, without checking its range. Returns undefined if the text is malformed.
 * @throws FlotillaError USAGE for a malformed retry policy
 */
export function parseValue(setting: Kind, text: string): SettingValue | undefined {
  if (setting.kind === 'choice')
    return setting.choices.find((choice) => choice === text || choice === text.toUpperCase());
  if (setting.kind === 'switch') return [true, false].find((value) => String(value) === text);
  if (setting.kind === 'period') return parsePeriod(text);
  if (setting.kind === 'retry') return parseRetryPolicy(text);
  const amount = isQuota(setting) ? amountPerSecond(text) : text;
  if (/^\d+$/.test(amount) && Number.isSafeInteger(Number(amount))) return Number(amount);
  return setting.kind === 'size' ? parseBytes(amount) : undefined;
}

export function isQuota(setting: Kind): boolean {
  return 'noun' in setting && setting.noun === 'quota';
}

/** Formats a value in the syntax that `parseValue` accepts. Plain numbers and booleans keep their type, for JSON and YAML. */
export function formatValue(setting: Kind, value: SettingValue): string | number | boolean {
  if (typeof value === 'object') return formatRetryPolicy(value);
  if (typeof value !== 'number') return value;
  if (setting.kind === 'period') return formatPeriod(value, setting.unlimited);
  return setting.kind === 'size' && value !== 0 ? shortestSize(value) : value;
}

/** Formats a size in a decimal unit if that needs fewer digits, so that 40GB does not become 39062500KiB. */
function shortestSize(bytes: number): string {
  return Object.entries({ kB: 1e3, MB: 1e6, GB: 1e9, TB: 1e12 })
    .filter(([, factor]) => bytes % factor === 0)
    .map(([unit, factor]) => `${bytes / factor}${unit}`)
    .reduce((best, text) => (text.length < best.length - 1 ? text : best), formatBytes(bytes));
}

/** Returns why a value is outside the setting's range, or undefined if it is valid or absent. The text calls the setting `name`. */
export function valueProblem(
  setting: SettingDeclaration,
  value: unknown,
  name = setting.flag,
): string | undefined {
  if (value === undefined || setting.kind === 'retry' || setting.kind === 'switch') return undefined;
  if (setting.kind === 'choice')
    return setting.choices.some((choice) => choice === value)
      ? undefined
      : `${name} must be ${alternatives(setting.choices)}`;
  const number = Number(value);
  if (setting.kind === 'period') return periodProblem(name, number);
  if (setting.kind === 'count')
    return isWhole(number, 1, setting.max)
      ? undefined
      : `${name} must be a whole number from 1 to ${setting.max}`;
  return isWhole(number, 0, Infinity)
    ? undefined
    : `${number} is not a valid ${setting.noun}; use a whole number, or 0 for no limit`;
}

export function isWhole(value: number, minimum: number, maximum: number): boolean {
  return Number.isSafeInteger(value) && value >= minimum && value <= maximum;
}

function alternatives(choices: readonly string[]): string {
  const list = choices.join(', ');
  return choices.length > 3 ? `one of ${list}` : list.replace(/, (?=[^,]*$)/, ' or ');
}

/** Returns the problem of the first value that is outside its setting's range. */
export function valuesProblem<T>(
  settings: readonly Setting<T>[],
  values: NoInfer<Values<T>>,
): string | undefined {
  return settings
    .map((setting) => valueProblem(setting, values[setting.field]))
    .find((problem) => problem !== undefined);
}
