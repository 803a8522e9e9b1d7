import { limits } from '../../../gateway/api.ts';
import { decompressBody } from '../../../proto/remoting/compression.ts';

/** The number of bodies that are decompressed at once. Each may expand to the body limit, however small its request is. */
const concurrency = 4;

/**
 * Decompresses the bodies of sends. Bodies are stored uncompressed, because gRPC consumers and some classic consumers do not know
 * the producer's compression format.
 */
export class Decompressor {
  /** The last job of each lane. The limits on unanswered requests bound the length of the lanes. */
  readonly #lanes: Promise<unknown>[] = [];
  #turn = 0;

  /** Rejects with `RemotingFormatError` if the body is corrupt or too large. */
  run(body: Buffer, sysFlag: number): Promise<Buffer> {
    const lane = (this.#turn = (this.#turn + 1) % concurrency);
    const job = (this.#lanes[lane] ?? Promise.resolve()).then(() =>
      decompressBody(body, sysFlag, limits.bodyBytes),
    );
    const ignore = (): undefined => undefined;
    this.#lanes[lane] = job.then(ignore, ignore);
    return job;
  }
}
