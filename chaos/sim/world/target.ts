import type { Stream } from '../choices.ts';

/** A client's guess at the leader: the broker named in the last hint, or else a random one. */
export class LeaderGuess {
  readonly #servers: () => readonly string[];
  readonly #random: Stream;
  #guess: string | undefined;

  /** @param servers returns the current brokers */
  constructor(servers: () => readonly string[], random: Stream) {
    this.#servers = servers;
    this.#random = random;
  }

  get(): string {
    return this.#guess ?? this.#random.pick(this.#servers());
  }

  /** Records a broker's leader hint, which may be undefined. */
  onHint(hint: string | undefined): void {
    this.#guess = hint;
  }

  /** Discards the guess after a timeout. */
  onTimeout(): void {
    this.#guess = undefined;
  }
}
