/**
 * Chooses which of a peer's addresses to try for the next connection. It starts with the address where the peer was last reached,
 * and then tries each candidate address in turn.
 */
export class Search {
  readonly #places: () => readonly string[];
  #round: readonly string[] = [];
  #place = '';
  #isFound = false;

  /** @param places returns the candidate host:port addresses, the most likely first; called before each attempt */
  constructor(places: () => readonly string[]) {
    this.#places = places;
  }

  /** The host:port that was tried last. */
  get place(): string {
    return this.#place;
  }

  /** Records that the peer was reached at the last address tried. */
  found(): void {
    this.#isFound = true;
  }

  /** Whether the peer has not been reached at the current address and there are other addresses to try. */
  get shouldContinue(): boolean {
    return !this.#isFound && this.#places().length > 1;
  }

  /** Returns the next address to try. If the candidates have changed, the search restarts with the most likely address. */
  next(): string {
    const places = this.#places();
    const isAgain = this.#isFound && places.includes(this.#place);
    this.#isFound = false;
    if (isAgain) return this.#place;
    const isSameRound = places.join() === this.#round.join();
    const at = isSameRound ? places.indexOf(this.#place) + 1 : 0;
    this.#round = places;
    this.#place = places[at % places.length] ?? '';
    return this.#place;
  }
}
