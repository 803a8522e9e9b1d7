import { expected, shown, type Rule } from './expect.ts';

/**
 * Detects an SQL condition that was passed as a tag filter by mistake. The pattern matches a comparison (`a > 1`), an SQL keyword
 * (`a AND b`) or a quoted value after an equals sign (`a='b'`).
 */
const condition = /[<>]=?\s*[\d'"-]|\s(=|==|!=|<>|[<>]=?)\s|\s(AND|IS|IN|BETWEEN|LIKE)\s|=\s*['"]/;
const separator = /\s*[,;]\s*|\s+OR\s+|\s*\|\s*/;

/**
 * Rejects likely mistakes in a tag filter. Servers accept any string, so a mistyped filter would match nothing, and the consumer
 * group would permanently skip every message.
 */
export const tagFilter: Rule = (value) => {
  if (typeof value !== 'string') return expected('tags, or { sql }', () => false)(value);
  return tagFilterProblem(value, (sql) => `{ sql: ${JSON.stringify(sql)} }`);
};

/** Formats an SQL condition for an error message, in the syntax that the user should type: an SDK option or a command-line flag. */
type SqlSyntax = (sql: string) => string;

/**
 * Returns error text that describes the likely mistake in a tag filter, or undefined if the filter looks correct. The text begins
 * with a colon, so that the caller can append it to the option's name.
 */
export function tagFilterProblem(value: string, asSql: SqlSyntax): string | undefined {
  const advice = ['', '*'].includes(value.trim()) ? undefined : adviceFor(value, asSql);
  return advice === undefined
    ? undefined
    : `: expected one tag, or several as "a || b", not ${shown(value)}; ${advice}`;
}

function adviceFor(filter: string, asSql: SqlSyntax): string | undefined {
  const tags = filter.split('||').map((part) => part.trim());
  const literally = `to match a tag that contains these characters, use ${asSql("TAGS = '...'")}`;
  if (condition.test(filter)) return `write a condition as ${asSql(filter)}`;
  if (tags.every((tag) => tag === '') || tags.some((tag) => tag === '*' || tag.includes('&&')))
    return `conditions are written as ${asSql("TAGS = 'a' AND price > 20")}`;
  if (tags.some((tag) => tag.includes('*'))) return `tags have no wildcards, so list them; ${literally}`;
  const parts = tags.flatMap((tag) => tag.split(separator));
  if (parts.length === tags.length) return undefined;
  return `did you mean "${parts.filter((part) => part !== '').join(' || ')}"? Otherwise, ${literally}`;
}
