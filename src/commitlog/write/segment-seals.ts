import { encodeFooter, type Footer } from '../format/footer.ts';
import { sealPosition } from '../format/geometry.ts';
import type { LogEnd, LogFacts } from '../read/log-facts.ts';
import type { LogSink } from '../log-sink.ts';
import type { DataDir } from '../format/paths.ts';
import { removeSegmentIndex, saveSegmentIndex } from '../read/segment-index.ts';

/**
 * Seals a segment when the next one starts. This class creates the segment's footer at once, and writes the segment's index file after the
 * log writer has started the next segment.
 */
export class SegmentSeals {
  readonly #home: DataDir;
  readonly #facts: LogFacts;
  readonly #logger: LogSink;
  readonly #sealed = new Map<number, Footer>();

  constructor(home: DataDir, facts: LogFacts, logger: LogSink) {
    this.#home = home;
    this.#facts = facts;
    this.#logger = logger;
  }

  /** @param nextBytes the size of the batch that starts the next segment */
  seal(base: number, last: LogEnd, nextBytes: number): { position: number; data: Buffer } {
    const { segmentBytes, sparse } = this.#facts;
    const [first] = sparse.within(base, base + segmentBytes);
    const footer: Footer = {
      firstIndex: first?.index ?? last.index,
      lastIndex: last.index,
      lastTerm: last.term,
      end: last.end,
      chain: last.chain,
    };
    this.#sealed.set(base, footer);
    return { position: sealPosition(last.end, nextBytes, segmentBytes), data: encodeFooter(footer) };
  }

  /** Called when the writer starts the segment at `base`. Writes the index files of the earlier segments, which are complete. */
  save(base: number): void {
    for (const [sealedBase, footer] of this.#sealed) {
      if (sealedBase >= base) continue;
      this.#sealed.delete(sealedBase);
      try {
        saveSegmentIndex(this.#home, sealedBase, footer, this.#facts);
      } catch (error) {
        this.#logger.warn(
          { err: error, base: sealedBase },
          'could not write the index file of a segment; recovery will scan its headers instead',
        );
      }
    }
  }

  /**
   * Called when the log is truncated at position `end`. Discards the pending footers of the segments that are no longer sealed, and
   * deletes the index file of the segment that contains `end`.
   */
  cut(end: number): void {
    const { segmentBytes } = this.#facts;
    for (const base of this.#sealed.keys()) if (base + segmentBytes > end) this.#sealed.delete(base);
    // Later segments' index files can stay, because recovery ignores an index file that does not match its segment's footer.
    removeSegmentIndex(this.#home, end - (end % segmentBytes));
  }
}
