import { FlotillaError } from '../../errors/flotilla-error.ts';
import { buggify } from '../../marks/buggify.ts';
import type { FetchRequest } from './transport/transport.ts';

/**
 * How many fetch requests from peers this node serves at once. It refuses further requests, so that bulk reads do not starve log
 * writes.
 */
const servedMax = 2;

/** Serves peers' requests for log or snapshot bytes, and limits how many run at once. */
export class ServedFetches {
  readonly #serve: (request: FetchRequest) => Promise<Buffer>;
  #running = 0;

  /** @param serve reads the requested bytes, and throws a FlotillaError on failure */
  constructor(serve: (request: FetchRequest) => Promise<Buffer>) {
    this.#serve = serve;
  }

  /** @throws FlotillaError OVERLOADED if too many fetches are running, or the error of the read */
  async serve(request: FetchRequest): Promise<Buffer> {
    if (this.#running >= servedMax || buggify('refuseFetch'))
      throw new FlotillaError('OVERLOADED', 'too many concurrent fetches from other replicas; retry later');
    this.#running++;
    try {
      return await this.#serve(request);
    } finally {
      this.#running--;
    }
  }
}
