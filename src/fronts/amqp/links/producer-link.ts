import type { Destination, SendCallback } from '../../destinations/contracts.ts';
import type { Attach } from '../codec/performatives.ts';
import { errorOf } from '../errors.ts';
import { fromAmqp, relayDestination } from '../message/from-amqp.ts';
import type { Sections } from '../message/sections.ts';
import { IncomingLink, type Incoming } from './incoming-link.ts';
import type { LinkHost } from './link.ts';
import { accepted } from './outcomes.ts';

/** Stores a client's messages. A link without a destination is an anonymous relay, on which each message names its own. */
export class ProducerLink extends IncomingLink {
  readonly #destination: Destination | undefined;

  constructor(host: LinkHost, attach: Attach, destination: Destination | undefined) {
    super(host, attach);
    this.#destination = destination;
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  protected receive(incoming: Incoming, sections: Sections): void {
    const { client, metrics } = this.connection;
    const { transaction } = incoming;
    const then: SendCallback = (outcome) => {
      if (outcome.kind === 'refused') metrics.refused.send += 1;
      if (outcome.kind !== 'done') return this.refuse(incoming, errorOf(outcome));
      metrics.received += 1;
      this.settle(incoming, transaction?.accepted ?? accepted);
    };
    client.send(
      this.#destination ?? relayDestination(sections),
      fromAmqp(sections, client.wallMs()),
      then,
      transaction?.work,
    );
  }
}
