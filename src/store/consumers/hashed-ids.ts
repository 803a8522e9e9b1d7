import { crc32 } from 'node:zlib';

/** A parked lease keeps only the hashes of its client and operation ids. This is the id that stands for such a hash. */
export function hashedId(hash: number): string {
  return `#${hash}`;
}

export function isHashed(id: string): boolean {
  return /^#\d+$/.test(id);
}

/** Returns the same hash for an id and for its hashed form, because a lease may be parked repeatedly. */
export function hashOf(id: string): number {
  if (id === '') return 0;
  return isHashed(id) ? Number(id.slice(1)) >>> 0 : crc32(id);
}

/** Compares an id of a lease, which may have been parked, with that of a request. */
export function isSameId(stored: string, id: string): boolean {
  return stored === id || (isHashed(stored) && hashOf(stored) === hashOf(id));
}
