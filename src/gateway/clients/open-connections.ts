import { refused, type Refusal } from '../../errors/outcome.ts';

/** Closes a connection, and reports the reason to the client if the protocol can. */
export type CloseConnection = (reason: Refusal) => void;

const closedByAdministrator = refused('CLOSED', 'an administrator closed this connection');

/** The client connections of this process, which an administrator can close. */
export class OpenConnections {
  readonly #open = new Set<{ readonly address: string; readonly close: CloseConnection }>();

  /** Returns a function that removes the connection again. */
  add(address: string, close: CloseConnection): () => void {
    const connection = { address, close };
    this.#open.add(connection);
    return () => void this.#open.delete(connection);
  }

  /** Closes the connection from the client's host:port. Returns false if there is none. */
  close(address: string): boolean {
    const found = [...this.#open].filter((connection) => connection.address === address);
    // The client port adds a socket before its front does, and the front knows better how to close it.
    for (const { close } of found.reverse()) close(closedByAdministrator);
    return found.length > 0;
  }
}
