import type { EventLoop } from '../event-loop.ts';
import type { SimNetwork } from './sim-network.ts';

const resendMsMin = 200;
const resendMsMax = 1600;

/** One direction of a connection. It retransmits lost data, so everything arrives once and in order. */
export class Pipe {
  readonly #loop: EventLoop;
  readonly #network: SimNetwork;
  readonly #direction: { readonly from: string; readonly to: string };
  /** Data that arrived out of order, by sequence number. */
  readonly #early = new Map<number, () => void>();
  #written = 0;
  #taken = 0;
  #stopped = false;

  constructor(loop: EventLoop, network: SimNetwork, direction: { from: string; to: string }) {
    this.#loop = loop;
    this.#network = network;
    this.#direction = direction;
  }

  write(arrive: () => void): void {
    this.#transmit(this.#written++, arrive, resendMsMin);
  }

  /** Stops retransmitting. */
  stop(): void {
    this.#stopped = true;
  }

  #transmit(number: number, arrive: () => void, resendMs: number): void {
    const { from, to } = this.#direction;
    this.#network.transmit(
      from,
      to,
      () => this.#take(number, arrive),
      () => {
        this.#loop.schedule(resendMs * 1000, undefined, () => {
          if (!this.#stopped) this.#transmit(number, arrive, Math.min(2 * resendMs, resendMsMax));
        });
      },
    );
  }

  #take(number: number, arrive: () => void): void {
    this.#early.set(number, arrive);
    for (let next = this.#early.get(this.#taken); next !== undefined; next = this.#early.get(this.#taken)) {
      this.#early.delete(this.#taken++);
      next();
    }
  }
}
