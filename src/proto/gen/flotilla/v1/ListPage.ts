// Original file: proto/flotilla/v1/admin.proto


/**
 * Selects about 500 topics or consumer groups in name order. Send an empty page first, and then each response's next_page until it
 * is absent. A request without a page returns everything, as does an older server.
 */
export interface ListPage {
  'after'?: (string);
}

/**
 * Selects about 500 topics or consumer groups in name order. Send an empty page first, and then each response's next_page until it
 * is absent. A request without a page returns everything, as does an older server.
 */
export interface ListPage__Output {
  'after': (string);
}
