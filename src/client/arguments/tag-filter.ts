import { expected, shown, type Rule } from './expect.ts';

/**
 * Detects an SQL condition that was passed as a tag filter by mistake. Matches a comparison, an SQL keyword such as AND between
 * spaces, or `=` before a quoted value.
 */
const condition = /[<>]=?\s*[\d'"-]|\s(=|==|!=|<>|[<>]=?)\s|\s(AND|IS|IN|BETWEEN|LIKE)\s|=\s*['"]/;
const separator = /\s*[,;]\s*|\s+OR\s+|\s*\|\s*/;

/**
 * Rejects likely mistakes in a tag filter. Servers accept any string, so a mistyped filter would match nothing, and the consumer
 * group would permanently skip every message.
 */
export const tagFilter: Rule = (value) => {
  if (typeof value !== 'string') return expected('tags, or { sql }', () => false)(value);
  return tagFilterFault(value, (sql) => `{ sql: ${JSON.stringify(sql)} }`);
};

/** Formats an SQL condition as the user would pass it: as an SDK option or as a command-line flag. */
type SqlSyntax = (sql: string) => string;

/** Describes the likely mistake in a tag filter, as a suffix for the option's name. Returns undefined if there is none. */
export function tagFilterFault(value: string, asSql: SqlSyntax): string | undefined {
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
