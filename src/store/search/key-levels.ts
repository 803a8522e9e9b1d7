import { FieldCursor } from '../../bytes/field-cursor.ts';
import { messageTag, systemTag } from '../../model/message/fields.ts';
import { packKind, packParts } from '../../model/message/pack/layout.ts';
import { messageRecord, messageView } from '../../model/message/message-record.ts';
import { literalPrefix } from '../../model/mqtt/names.ts';
import { keyHash, topicHash, viewOfText } from './hashes.ts';
import { messageStart, type Listing } from './message-keys.ts';

/** With `--index levels`, the key `a/b/c` is also indexed as `a/` and `a/b/`, up to this many levels. */
const levelsMax = 4;
const slash = 0x2f;

const outer = new FieldCursor();
const inner = new FieldCursor();

/** Indexes the message or pack at `at` once for each distinct level prefix of its keys. */
export function listLevels({ data, view, offset, list }: Listing, at: number): void {
  const start = messageStart(view, at);
  const topic = topicHash(view, at + messageRecord.fixedBytes, start);
  const isPacked = data[at + messageRecord.kind] === packKind;
  const end = isPacked ? packParts(data, at).ends : at + messageView.bytes(data, at);
  const hashes = new Set<number>();
  // The messages of a pack are adjacent, so they can be parsed as one sequence of fields.
  for (outer.reset(data, start, end); outer.next();) {
    if (outer.tag !== messageTag.systemProperties) continue;
    for (inner.reset(data, outer.start, outer.end); inner.next();) {
      if (inner.tag !== systemTag.keys) continue;
      for (let i = inner.start, levels = 0; i < inner.end && levels < levelsMax; i += 1) {
        if (data[i] !== slash) continue;
        hashes.add(keyHash(topic, view, inner.start, i + 1));
        levels += 1;
      }
    }
  }
  for (const hash of hashes) list.add(hash, offset + at);
}

/**
 * Returns the hashes under which a topic with `--index levels` lists every message that matches one of the MQTT topic filters.
 * Returns undefined if a filter starts with a wildcard.
 */
export function hashesOfFilters(topic: string, filters: readonly string[]): number[] | undefined {
  const keys = new Set<string>();
  for (const filter of filters) {
    const prefix = literalPrefix(filter);
    if (prefix === '') return undefined;
    keys.add(prefix === filter ? filter : `${prefix.slice(0, -1).split('/', levelsMax).join('/')}/`);
    // `a/#` also matches `a`.
    if (filter === `${prefix}#`) keys.add(prefix.slice(0, -1));
  }
  const seed = topicHash(viewOfText(topic));
  return [...keys].map((key) => keyHash(seed, viewOfText(key)));
}
