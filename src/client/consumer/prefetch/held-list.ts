import type { HeldMessage } from './held-message.ts';

/**
 * A linked list of the leased messages that a consumer is working on, oldest first. A `Set` would cost several times as much per
 * message, because of hashing and resizing.
 */
export class HeldList {
  #first: HeldMessage | undefined;
  #last: HeldMessage | undefined;

  get isEmpty(): boolean {
    return this.#first === undefined;
  }

  add(message: HeldMessage): void {
    message.previous = this.#last;
    if (this.#last === undefined) this.#first = message;
    else this.#last.following = message;
    this.#last = message;
  }

  /** Removes the message. Does nothing if the message is not in the list. */
  delete(message: HeldMessage): void {
    const { previous, following } = message;
    if (previous !== undefined) previous.following = following;
    else if (this.#first === message) this.#first = following;
    else return;
    if (following === undefined) this.#last = previous;
    else following.previous = previous;
    message.previous = undefined;
    message.following = undefined;
  }

  /** Returns the messages as a new array, so that the caller may delete messages from the list while iterating. */
  all(): readonly HeldMessage[] {
    const messages = [];
    for (let message = this.#first; message !== undefined; message = message.following)
      messages.push(message);
    return messages;
  }
}
