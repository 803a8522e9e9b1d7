import type { ReadPage } from '../wire/consume/read-messages.ts';

/** The maximum number of pages that are fetched, or being fetched, ahead of the page that the application is processing. */
const aheadMax = 2;

/**
 * Prefetches a reader's pages. It calls `fetch` again as soon as the previous call has returned a page, even if
 * the application is still processing an earlier page.
 */
export class PageBuffer {
  readonly #fetch: () => Promise<ReadPage | undefined>;
  readonly #pages: Promise<ReadPage | undefined>[] = [];

  /** @param fetch fetches the next page, or resolves to undefined at the end of the topic */
  constructor(fetch: () => Promise<ReadPage | undefined>) {
    this.#fetch = fetch;
  }

  /** Resolves to the next page, or to undefined at the end of the topic. A failed request rejects after all earlier pages. */
  next(): Promise<ReadPage | undefined> {
    const page = this.#pages.shift() ?? this.#fetch();
    while (this.#pages.length < aheadMax) {
      const following = (this.#pages.at(-1) ?? page).then((previous) => previous && this.#fetch());
      // Prevent an unhandled rejection in case the reader stops before it awaits this page.
      following.catch(() => undefined);
      this.#pages.push(following);
    }
    return page;
  }
}
