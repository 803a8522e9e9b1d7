import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { toError } from '../../src/errors/flotilla-error.ts';
import type { LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { splitAddress } from '../../src/net/address.ts';
import { protocols, type ProtocolName } from './protocols/all.ts';
import type { Client } from './protocols/protocol.ts';

export type Role = 'send' | 'receive';

interface Plan extends Pick<Client, 'topic' | 'pace'> {
  /** The number of messages after which the client disconnects. @default no limit */
  readonly messages?: number;
}

const backoffMs = { first: 2000, max: 30_000 } as const;

/** The clients of one protocol. A client that is refused or disconnected reconnects with exponential backoff. */
export class Fleet implements Disposable {
  readonly name: ProtocolName;
  /** The number of messages that were transferred completely. */
  readonly completed: Record<Role, number> = { send: 0, receive: 0 };
  /** The number of connections that failed, by reason. */
  readonly failures = new Map<string, number>();
  readonly #broker: LocalBroker;
  readonly #body: Buffer;
  readonly #sockets = new Set<Socket>();
  #clients = 0;
  #isStopped = false;

  constructor(name: ProtocolName, broker: LocalBroker, body: Buffer) {
    this.name = name;
    this.#broker = broker;
    this.#body = body;
  }

  add(role: Role, plan: Plan): void {
    void this.#run(role, `${plan.topic}-${this.#clients++}`, plan);
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  async #run(role: Role, id: string, { topic, pace, messages = Infinity }: Plan): Promise<void> {
    const protocol = protocols[this.name];
    const address = splitAddress(this.#broker[protocol.address] ?? '');
    for (let attempt = 0; !this.#isStopped; attempt++) {
      const socket = connect({ noDelay: true, ...address });
      this.#sockets.add(socket);
      try {
        const transfers = protocol[role]({ id, socket, topic, pace, body: this.#body });
        for (let count = 0; count < messages; count++) {
          await transfers.next();
          this.completed[role] += 1;
        }
        return;
      } catch (error) {
        const reason = `${role}: ${toError(error).message}`;
        this.failures.set(reason, (this.failures.get(reason) ?? 0) + 1);
      } finally {
        socket.destroy();
        this.#sockets.delete(socket);
      }
      const ms = Math.min(backoffMs.first * 2 ** attempt, backoffMs.max) * (1 + Math.random());
      await sleep(ms, undefined, { ref: false });
    }
  }
}
