import { Writer } from '../../bytes/bytes.ts';

/** With 16 bits per id, 8 probes give 0.06 % false positives. */
export const filterBytesPerId = 2;
const probes = 8;

/**
 * Builds the index with which a recall finds a message in a run of pages. A Bloom filter rules out most runs without a read. The
 * first word of an id hash selects a block, which maps the second word to the page's number in the run.
 */
export class IdIndexBuilder {
  readonly filter: Buffer;
  readonly blocks: readonly Writer[];

  constructor(ids: number, idsPerBlock: number) {
    this.filter = Buffer.alloc(ids * filterBytesPerId);
    this.blocks = Array.from({ length: Math.ceil(ids / idsPerBlock) }, () => new Writer());
  }

  add(idHash: Buffer, page: number): void {
    const { filter, blocks } = this;
    for (let probe = 0; probe < probes; probe++) {
      const bit = bitOf(filter, idHash, probe);
      filter[bit >>> 3] = (filter[bit >>> 3] ?? 0) | (1 << (bit & 7));
    }
    blocks[blockOf(idHash, blocks.length)]?.u32(idHash.readUInt32LE(4)).u32(page);
  }
}

export function mayContain(filter: Buffer, idHash: Buffer): boolean {
  for (let probe = 0; probe < probes; probe++) {
    const bit = bitOf(filter, idHash, probe);
    if (((filter[bit >>> 3] ?? 0) & (1 << (bit & 7))) === 0) return false;
  }
  return true;
}

export function blockOf(idHash: Buffer, blocks: number): number {
  return idHash.readUInt32LE(0) % blocks;
}

/** Returns the numbers of the pages that may hold the id. */
export function pagesIn(block: Buffer, idHash: Buffer): number[] {
  const pages: number[] = [];
  const word = idHash.readUInt32LE(4);
  for (let at = 0; at < block.length; at += 8)
    if (block.readUInt32LE(at) === word) pages.push(block.readUInt32LE(at + 4));
  return pages;
}

function bitOf(filter: Buffer, idHash: Buffer, probe: number): number {
  return ((idHash.readInt32LE(8) + Math.imul(probe, idHash.readInt32LE(12))) >>> 1) % (filter.length * 8);
}
