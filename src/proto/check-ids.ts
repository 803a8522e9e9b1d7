/**
 * The request header with which a producer asks the server to check for reused message ids. The value `1` has two effects:
 * - The response lists the messages that were duplicates.
 * - The server refuses a message that reuses the id of a recalled (canceled) delayed message or of an ended transaction. Such a
 * message would be deduplicated and never delivered.
 */
export const checkIdsHeader = 'flotilla-check-ids';
