/**
 * A request header of sends. With the value `1`, the response lists the duplicates, and a send is refused if its message could never be
 * delivered, because its id belongs to a recalled message or to a transaction that has ended.
 */
export const checkIdsHeader = 'flotilla-check-ids';
