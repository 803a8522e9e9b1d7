import type { Message } from '../../destinations/contracts.ts';
import { duplicateIdProperty } from '../../destinations/send/extensions.ts';
import { Decoder } from '../codec/decoder.ts';
import { descriptors } from '../codec/descriptors.ts';
import * as encode from '../codec/encode.ts';
import type { Sections } from './sections.ts';

const expiryField = 8;
/** The size of the constructor, size and count that precede the items of a list or map, by format code. */
const headBytes: Readonly<Record<number, number>> = { 0xc0: 3, 0xc1: 3, 0xd0: 9, 0xd1: 9 };

export function isDeadLetter({ properties, expiresAtMs }: Message): boolean {
  return properties['DLQ_GROUP'] !== undefined && expiresAtMs === undefined;
}

/** Returns a dead letter's sections after the header. They gain the `DLQ_` properties, and lose the expiry so that clients do not discard them. */
export function deadLetterSections({ bytes, hopEnd }: Sections, { properties }: Message): Buffer[] {
  const added = new Map(Object.entries(properties).filter(([name]) => name.startsWith('DLQ_')));
  const entries = [...added].map(([name, value]) => [encode.string(name), encode.string(value)] as const);
  const omitted = new Set([duplicateIdProperty, ...added.keys()]);
  const sections: Buffer[] = [];
  const decoder = new Decoder(bytes, hopEnd);
  let start = hopEnd;
  for (; start < bytes.length; start = decoder.at) {
    const code = decoder.descriptor();
    if (code > descriptors.applicationProperties) break;
    const items = itemsOf(nextValue(decoder));
    if (code === descriptors.applicationProperties) entries.push(...entriesExcept(items, omitted));
    else if (code !== descriptors.properties) sections.push(bytes.subarray(start, decoder.at));
    else
      sections.push(
        encode.composite(
          code,
          items.map((item, index) => (index === expiryField ? encode.none : item)),
        ),
      );
  }
  return [
    ...sections,
    encode.described(descriptors.applicationProperties, encode.map(entries)),
    bytes.subarray(start),
  ];
}

function entriesExcept(items: readonly Buffer[], names: ReadonlySet<unknown>): [Buffer, Buffer][] {
  return items.flatMap((key, index): [Buffer, Buffer][] =>
    index % 2 === 1 || names.has(new Decoder(key).value()) ? [] : [[key, items[index + 1] ?? encode.none]],
  );
}

/** Splits a validated list or map into its encoded items. */
function itemsOf(compound: Buffer): Buffer[] {
  const decoder = new Decoder(compound, headBytes[compound.readUInt8(0)] ?? compound.length);
  const items: Buffer[] = [];
  while (decoder.at < compound.length) items.push(nextValue(decoder));
  return items;
}

function nextValue(decoder: Decoder): Buffer {
  const start = decoder.at;
  decoder.skip();
  return decoder.bytes.subarray(start, decoder.at);
}
