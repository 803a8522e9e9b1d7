/**
 * The request header with which a producer asks the server to check message ids. If its value is `1`, the response lists the
 * messages that were duplicates. The server then also refuses an id that belongs to a recalled message or an ended transaction,
 * because a message with that id would never be delivered.
 */
export const checkIdsHeader = 'flotilla-check-ids';
