import type { Dialer } from '../../net/dialer.ts';
import { ClientLane } from '../../net/lane/client-lane.ts';
import { mayUseLanes } from './transport.ts';

const lanesMax = 8;
/** A smaller response does not justify another connection. */
const responseBytesMin = 64 << 10;

/** The lanes for unary calls to one server. They open in the background, and a call that finds no idle lane uses gRPC. */
export class LanePool {
  readonly #address: string;
  readonly #dialer: Dialer;
  #lanes: ClientLane[] = [];
  #mayGrow: boolean;

  constructor(address: string, dialer: Dialer) {
    this.#address = address;
    this.#dialer = dialer;
    this.#mayGrow = mayUseLanes(address, dialer);
  }

  /** Whether gRPC calls should ask the server for a lane. */
  get mayGrow(): boolean {
    return this.#mayGrow;
  }

  idleLane(): ClientLane | undefined {
    return this.#lanes.find((lane) => lane.isAccepted && !lane.isBusy && !lane.isClosed);
  }

  /** Opens a lane if that is worthwhile, after the server has offered one with a response of this size. */
  onOffer(responseBytes: number): void {
    if (this.#lanes.some((lane) => lane.isClosed && !lane.isAccepted)) this.#mayGrow = false;
    this.#lanes = this.#lanes.filter((lane) => !lane.isClosed);
    const isNeeded = responseBytes >= responseBytesMin && this.#lanes.every((lane) => lane.isBusy);
    if (isNeeded && this.#mayGrow && this.#lanes.length < lanesMax)
      this.#lanes.push(new ClientLane(this.#address, this.#dialer.credentials));
  }

  /** Closes the idle lanes. As on a closed gRPC client, calls in flight continue. */
  close(): void {
    this.#mayGrow = false;
    for (const lane of this.#lanes) if (!lane.isBusy) lane.close();
  }
}
