import { hash } from 'node:crypto';
import { DestinationFilter, parseDestinationFilter } from './destination-filter.ts';
import { MqttFilter } from './mqtt-filter.ts';
import { SqlFilter } from './sql-filter.ts';
import { parseSql } from './sql/parser.ts';
import { parseTags, TagFilter } from './tag-filter.ts';
import type { FilterExpression, MessageFilter } from './message-filter.ts';

/** A subscription's filter expression, parsed and ready to test messages. */
export interface CompiledFilter {
  /**
   * The filter's text in a normalized form, for comparing filters. It has at most about 300 characters. Tag filters are equal if
   * they list the same tags in any order, and SQL filters are equal if they have the same text.
   */
  readonly canonical: string;
  /** The object that tests messages against the filter, or undefined if the filter matches every message. */
  readonly matcher: MessageFilter | undefined;
}

/** Parses a filter expression and compiles it. @throws FilterSyntaxError */
export function compileFilter({ kind, expression }: FilterExpression): CompiledFilter {
  if (kind === 'destination') {
    const { omitted, selector } = parseDestinationFilter(expression);
    const { canonical, matcher } = compileFilter(selector);
    return { canonical, matcher: new DestinationFilter(omitted, matcher) };
  }
  if (kind === 'mqtt')
    return {
      canonical: abbreviated(`mqtt ${expression.replaceAll('\n', ' ')}`),
      matcher: new MqttFilter(expression),
    };
  if (kind === 'sql' || kind === 'jms')
    return {
      canonical: abbreviated(`${kind} ${expression.trim()}`),
      matcher: new SqlFilter(parseSql(expression, kind), kind),
    };
  const tags = parseTags(expression);
  if (tags === undefined) return { canonical: 'tag *', matcher: undefined };
  const canonical = abbreviated(`tag ${[...tags].toSorted().join(' || ')}`);
  return { canonical, matcher: new TagFilter(tags) };
}

const canonicalCharsMax = 256;

/** Shortens a long filter text to a prefix plus a hash of the whole text, because the text appears in logs and reports. */
function abbreviated(text: string): string {
  if (text.length <= canonicalCharsMax) return text;
  return `${text.slice(0, canonicalCharsMax)}... md5 ${hash('md5', text)}`;
}

/** The estimated memory overhead of one cache entry. The unit is characters, because the cache measures its size in characters. */
const entryChars = 256;
/** The estimated memory of one level of an MQTT topic filter, which is a node of a trie. */
const levelChars = 32;

function charsOf(key: string): number {
  return key.length + entryChars + (key.startsWith('mqtt ') ? key.split(/[/\n]/).length * levelChars : 0);
}

/** An LRU cache of compiled filters. It exists because clients send their filter expression with every receive request. */
export class FilterCache {
  readonly #charsMax: number;
  /** The compiled filters, keyed by kind and expression, and ordered from least to most recently used. */
  readonly #filters = new Map<string, CompiledFilter>();
  #chars = 0;

  constructor(charsMax = 4 * 1024 * 1024) {
    this.#charsMax = charsMax;
  }

  get size(): number {
    return this.#filters.size;
  }

  /** Returns the compiled filter from the cache, or compiles and caches it. @throws FilterSyntaxError */
  get(filter: FilterExpression): CompiledFilter {
    const key = `${filter.kind} ${filter.expression}`;
    const known = this.#filters.get(key);
    if (known !== undefined) {
      this.#filters.delete(key);
      this.#filters.set(key, known);
      return known;
    }
    const compiled = compileFilter(filter);
    this.#filters.set(key, compiled);
    this.#chars += charsOf(key);
    this.#evict();
    return compiled;
  }

  #evict(): void {
    for (const [key] of this.#filters) {
      if (this.#chars <= this.#charsMax) return;
      this.#filters.delete(key);
      this.#chars -= charsOf(key);
    }
  }
}
