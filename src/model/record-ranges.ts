/** Consecutive records of one log entry. An entry's records are numbered from 0. */
export interface RecordRange {
  readonly index: number;
  readonly first: number;
  readonly last: number;
}

/** Parses `INDEX.FIRST.LAST.CHECKSUM`, an item of `commitLog.skipRecords`. Returns undefined if the id is malformed. */
export function parseRangeId(id: string): RecordRange | undefined {
  const match = /^(\d{1,15})\.(\d{1,10})\.(\d{1,10})\.[0-9a-f]{8}$/.exec(id);
  if (match === null) return undefined;
  return { index: Number(match[1]), first: Number(match[2]), last: Number(match[3]) };
}
