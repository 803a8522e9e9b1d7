import type { TopicConfig, TopicsDelta } from '../../model/topics.ts';

export type Topics = ReadonlyMap<string, TopicConfig>;
export const noTopics: Topics = new Map();

export interface TopicChanges {
  readonly topics: readonly TopicConfig[];
  readonly removedTopics: readonly string[];
}

/**
 * The target number of topics in each page (hash bucket) of a `TopicView`. The table is rebuilt once its pages average more than
 * twice this number.
 */
const pageSize = 64;

/**
 * An immutable map of topics, divided into pages by a hash of the topic name. A change creates a new table that shares all
 * untouched pages with the old table, so changes and diffs stay cheap as the number of topics grows.
 */
class TopicView implements ReadonlyMap<string, TopicConfig> {
  readonly size: number;
  readonly pages: readonly Topics[];
  /** Tables that `sameTopics` has found equal share this token, so that they are compared only once. */
  equalityToken: object = {};

  constructor(pages: readonly Topics[]) {
    this.pages = pages;
    this.size = sizeOf(pages);
  }

  get(name: string): TopicConfig | undefined {
    return this.pages[pageOf(name, this.pages.length)]?.get(name);
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  forEach(callback: (topic: TopicConfig, name: string, table: Topics) => void): void {
    for (const page of this.pages) page.forEach((topic, name) => callback(topic, name, this));
  }

  *entries(): Generator<[string, TopicConfig], undefined> {
    for (const page of this.pages) yield* page;
  }

  *keys(): Generator<string, undefined> {
    for (const page of this.pages) yield* page.keys();
  }

  *values(): Generator<TopicConfig, undefined> {
    for (const page of this.pages) yield* page.values();
  }

  [Symbol.iterator](): Generator<[string, TopicConfig], undefined> {
    return this.entries();
  }
}

function sizeOf(pages: readonly Topics[]): number {
  return pages.reduce((size, page) => size + page.size, 0);
}

function pagesOf(topics: Topics): readonly Topics[] {
  return topics instanceof TopicView ? topics.pages : [topics];
}

/**
 * Builds a topic map from its pages (hash buckets). If the pages are too full, the topics are rehashed into more pages. A single
 * page is returned as a plain map.
 */
function joined(pages: readonly Topics[]): Topics {
  const size = sizeOf(pages);
  const [first = noTopics] = pages;
  if (size <= 2 * pageSize * pages.length) return pages.length > 1 ? new TopicView(pages) : first;
  const count = 2 ** Math.ceil(Math.log2(size / pageSize));
  const more = Array.from({ length: count }, () => new Map<string, TopicConfig>());
  for (const page of pages)
    for (const topic of page.values()) more[pageOf(topic.name, count)]?.set(topic.name, topic);
  return new TopicView(more);
}

/** Returns the index of a topic's page by hashing its name with FNV-1a. `pages` must be a power of two. */
function pageOf(name: string, pages: number): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193);
  return hash & (pages - 1);
}

export function sameTopic(a: TopicConfig, b: TopicConfig | undefined): boolean {
  if (a === b) return true;
  return (
    b !== undefined &&
    a.name === b.name &&
    a.type === b.type &&
    a.queues === b.queues &&
    a.readQueues === b.readQueues &&
    a.permission === b.permission &&
    a.placement?.version === b.placement?.version
  );
}

export function sameTopics(a: Topics, b: Topics): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  const areImmutable = a instanceof TopicView && b instanceof TopicView;
  if (areImmutable && a.equalityToken === b.equalityToken) return true;
  for (const [some, others] of differingPages(a, b))
    for (const topic of some.values()) if (!sameTopic(topic, others.get(topic.name))) return false;
  if (areImmutable) b.equalityToken = a.equalityToken;
  return true;
}

/** Returns the changes that turn `before` into `after`. */
export function diffTopics(before: Topics, after: Topics): TopicChanges {
  const topics: TopicConfig[] = [];
  const removedTopics: string[] = [];
  for (const [old, now] of differingPages(before, after)) {
    let kept = 0;
    old.forEach((topic, name) => {
      const next = now.get(name);
      if (next === undefined) removedTopics.push(name);
      else kept += 1;
      if (next !== undefined && !sameTopic(topic, next)) topics.push(next);
    });
    if (kept === now.size) continue;
    now.forEach((topic, name) => {
      if (!old.has(name)) topics.push(topic);
    });
  }
  return { topics, removedTopics };
}

/** Applies changes from `diffTopics`. Returns `before` itself if there are none. */
export function applyTopicChanges(before: Topics, { topics, removedTopics }: TopicChanges): Topics {
  if (topics.length === 0 && removedTopics.length === 0) return before;
  const pages = pagesOf(before);
  const changed = new Map<number, Map<string, TopicConfig>>();
  const pageFor = (name: string): Map<string, TopicConfig> => {
    const at = pageOf(name, pages.length);
    const page = changed.get(at) ?? new Map(pages[at]);
    changed.set(at, page);
    return page;
  };
  for (const topic of topics) pageFor(topic.name).set(topic.name, topic);
  for (const name of removedTopics) pageFor(name).delete(name);
  return joined(pages.map((page, at) => changed.get(at) ?? page));
}

/** Returns an immutable snapshot of a topic map. A mutable map is compared with the previous snapshot, `before`. */
export function copyTopics(topics: Topics, before: Topics = noTopics): Topics {
  return topics instanceof TopicView ? topics : applyTopicChanges(before, diffTopics(before, topics));
}

/** Keeps an immutable snapshot of a store's topics. It compares all topics only if it has missed a delta. */
export class TopicMirror {
  #topics = noTopics;
  #version: number | undefined;

  /** Returns the new snapshot, or undefined if the delta does not start at the snapshot's version. */
  apply(delta: TopicsDelta): Topics | undefined {
    if (delta.fromVersion !== this.#version) return undefined;
    this.#version = delta.version;
    this.#topics = applyTopicChanges(this.#topics, delta);
    return this.#topics;
  }

  snapshotOf(source: { readonly topics: Topics; readonly topicsVersion: number }): Topics {
    if (source.topicsVersion !== this.#version) this.#topics = copyTopics(source.topics, this.#topics);
    this.#version = source.topicsVersion;
    return this.#topics;
  }
}

/**
 * Pairs up the pages (hash buckets) of two topic maps for comparison, and omits the pages that both maps share. If the maps have
 * different numbers of pages, returns the whole maps as one pair.
 */
function differingPages(before: Topics, after: Topics): readonly (readonly [Topics, Topics])[] {
  if (before === after) return [];
  const [old, now] = [pagesOf(before), pagesOf(after)];
  if (old.length !== now.length) return [[before, after]];
  return now.flatMap((page, at) => {
    const known = old[at] ?? noTopics;
    return known === page ? [] : [[known, page] as const];
  });
}
