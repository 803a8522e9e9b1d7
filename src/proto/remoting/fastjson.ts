/** The JSON dialect of command bodies. Java's fastjson library writes numbers and objects as map keys without quotes. */
import { RemotingFormatError } from './format-error.ts';

export interface MessageQueue {
  readonly brokerName: string;
  readonly queueId: number;
  readonly topic: string;
}

/** A map that `stringifyFastjson` writes with objects as keys, the only form that Java 5.x clients can read. */
export class QueueMap<Value> {
  readonly entries: readonly (readonly [MessageQueue, Value])[];

  constructor(entries: readonly (readonly [MessageQueue, Value])[]) {
    this.entries = entries;
  }
}

/** Like `JSON.stringify` for plain data, but supports `QueueMap` at any depth. */
export function stringifyFastjson(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null);
  if (Array.isArray(value)) return `[${value.map(stringifyFastjson).join(',')}]`;
  const members =
    value instanceof QueueMap
      ? value.entries.map(
          ([{ brokerName, queueId, topic }, item]) =>
            `${JSON.stringify({ brokerName, queueId, topic })}:${stringifyFastjson(item)}`,
        )
      : Object.entries(value)
          .filter(([, item]) => item !== undefined)
          .map(([name, item]) => `${JSON.stringify(name)}:${stringifyFastjson(item)}`);
  return `{${members.join(',')}}`;
}

/**
 * Parses JSON in which keys can also be numbers or objects. Such a key becomes its source text, so a queue key can be
 * passed to this function again. Values can be nested 32 levels deep.
 * @param maxValues the limit on the number of keys and values
 */
export function parseFastjson(source: Buffer | string, maxValues = Infinity): unknown {
  return new Parser(source.toString(), maxValues).document();
}

const maxDepth = 32;
const literal = /true|false|null|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const whitespace = /[ \t\r\n]*/y;

class Parser {
  readonly #text: string;
  readonly #maxValues: number;
  #values = 0;
  #at = 0;

  constructor(text: string, maxValues: number) {
    this.#maxValues = maxValues;
    this.#text = text;
  }

  document(): unknown {
    const value = this.#value(0);
    if (this.#peek() !== undefined) throw this.#invalid('expected the end');
    return value;
  }

  #value(depth: number): unknown {
    if (++this.#values > this.#maxValues)
      throw new RemotingFormatError(`the body has more than ${this.#maxValues} keys and values`);
    if (depth > maxDepth) throw this.#invalid(`values are nested more than ${maxDepth} levels deep`);
    if (this.#accept('{')) return Object.fromEntries(this.#list('}', () => this.#member(depth + 1)));
    if (this.#accept('[')) return this.#list(']', () => this.#value(depth + 1));
    const start = this.#at;
    if (this.#peek() === '"') this.#skipString();
    else if (!this.#skip(literal)) throw this.#invalid('expected a value');
    try {
      return JSON.parse(this.#text.slice(start, this.#at));
    } catch {
      throw this.#invalid('a string or number is malformed');
    }
  }

  #list<Item>(end: string, item: () => Item): Item[] {
    const items: Item[] = [];
    if (this.#accept(end)) return items;
    do items.push(item());
    while (this.#accept(','));
    if (!this.#accept(end)) throw this.#invalid(`expected a comma or ${end}`);
    return items;
  }

  #member(depth: number): [string, unknown] {
    const start = this.#at;
    const key = this.#value(depth);
    const name = typeof key === 'string' ? key : this.#text.slice(start, this.#at).trim();
    if (!this.#accept(':')) throw this.#invalid('expected a colon');
    return [name, this.#value(depth)];
  }

  #skipString(): void {
    const text = this.#text;
    let at = this.#at + 1;
    while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
    this.#at = at + 1;
  }

  #skip(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at;
    if (!pattern.test(this.#text)) return false;
    this.#at = pattern.lastIndex;
    return true;
  }

  #peek(): string | undefined {
    if (this.#text.charCodeAt(this.#at) <= 0x20) this.#skip(whitespace);
    return this.#text[this.#at];
  }

  #accept(character: string): boolean {
    if (this.#peek() !== character) return false;
    this.#at += 1;
    return true;
  }

  #invalid(reason: string): RemotingFormatError {
    return new RemotingFormatError(`the body is not valid JSON at character ${this.#at}: ${reason}`);
  }
}
