/** The limits of MQTT topic names and topic filters. */
export const nameLimits = { bytes: 1024, levels: 32 } as const;

const sharedPrefix = '$share/';
const slash = 0x2f;
const plus = 0x2b;
const hash = 0x23;

/** Returns why a message cannot have this MQTT topic name, or undefined if it can. */
export function nameProblem(name: string): string | undefined {
  if (name.includes('+') || name.includes('#'))
    return 'the topic name contains "+" or "#"; wildcards are allowed only in topic filters';
  if ((isUnder(name, '$SYS') && !isBridgeState(name)) || isUnder(name, '$share'))
    return 'topic names under "$SYS" and "$share" are reserved; use another name';
  return textProblem(name, 'topic name');
}

/** Whether a Mosquitto bridge reports its state under this name. Clients can publish to no other name under `$SYS` (S59). */
export function isBridgeState(name: string): boolean {
  return name.startsWith('$') && /^\$SYS\/broker\/connection\/.+\/state$/.test(name);
}

/** Returns why a client cannot subscribe to this topic filter, or undefined if it can. The filter may be `$share/NAME/FILTER`. */
export function filterProblem(filter: string): string | undefined {
  if (!isUnder(filter, '$share')) return plainFilterProblem(filter);
  const shared = parseShared(filter);
  if (shared === undefined || shared.name === '' || shared.filter === '')
    return 'a shared subscription must have the form "$share/NAME/FILTER"';
  if (/[+#]/.test(shared.name)) return 'the share name must not contain "+" or "#"';
  return textProblem(shared.name, 'share name') ?? plainFilterProblem(shared.filter);
}

/** Like `filterProblem`, but does not accept a shared subscription. */
export function plainFilterProblem(filter: string): string | undefined {
  if (isUnder(filter, '$share')) return 'the topic filter must not start with "$share" here';
  if (/[^/][+#]|\+[^/]/.test(filter)) return 'a wildcard must occupy a whole level of the topic filter';
  if (/#./s.test(filter)) return '"#" must be the last character of the topic filter';
  return textProblem(filter, 'topic filter');
}

export interface SharedFilter {
  /** The share name. */
  readonly name: string;
  readonly filter: string;
}

/** Splits `$share/NAME/FILTER` without validating its parts. Returns undefined for any other filter. */
export function parseShared(filter: string): SharedFilter | undefined {
  if (!filter.startsWith(sharedPrefix)) return undefined;
  const end = filter.indexOf('/', sharedPrefix.length);
  if (end < 0) return undefined;
  return { name: filter.slice(sharedPrefix.length, end), filter: filter.slice(end + 1) };
}

/**
 * Returns whether a valid topic filter, without a `$share` prefix, matches a topic name. `a/#` also matches `a`, and a filter that
 * starts with a wildcard does not match a name that starts with `$`.
 */
export function matchesFilter(filter: string, name: string): boolean {
  if (name.startsWith('$') && !filter.startsWith('$')) return false;
  let at = 0;
  for (let index = 0; index < filter.length; index += 1) {
    const char = filter.charCodeAt(index);
    if (char === hash) return true;
    if (char === plus) while (at < name.length && name.charCodeAt(at) !== slash) at += 1;
    else if (at === name.length) return char === slash && filter.charCodeAt(index + 1) === hash;
    else if (char === name.charCodeAt(at)) at += 1;
    else return false;
  }
  return at === name.length;
}

/** Returns the part of a topic filter before its first wildcard, or the whole filter if it has none. */
export function literalPrefix(filter: string): string {
  const wildcard = filter.search(/[+#]/);
  return wildcard < 0 ? filter : filter.slice(0, wildcard);
}

function isUnder(text: string, level: string): boolean {
  return text.startsWith(level) && (text.length === level.length || text.charCodeAt(level.length) === slash);
}

function textProblem(text: string, what: string): string | undefined {
  if (text.trim() === '') return `the ${what} is empty or blank`;
  if (text.length * 3 > nameLimits.bytes && Buffer.byteLength(text) > nameLimits.bytes)
    return `the ${what} is longer than ${nameLimits.bytes} bytes`;
  if (/\p{Cc}/u.test(text)) return `the ${what} contains a control character`;
  let levels = 1;
  for (let at = text.indexOf('/'); at >= 0; at = text.indexOf('/', at + 1)) levels += 1;
  return levels > nameLimits.levels ? `the ${what} has more than ${nameLimits.levels} levels` : undefined;
}
