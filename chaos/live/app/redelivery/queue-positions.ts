import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { GroupQueue } from '../../../../src/model/classic/queues.ts';

/** The offsets below which a consumer group has pulled a queue from this broker, and has tried to commit it. */
interface Position {
  pulled: number;
  processed: number;
}

const keyOf = ({ group, topic, queue }: GroupQueue): string => `${group} ${topic} ${queue} `;

/** The positions of classic consumer groups. Their first offsets are in a file, because a commit may reach a new leader before any pull. */
export class QueuePositions {
  readonly #file: string;
  readonly #positions = new Map<string, Position>();

  constructor(outDir: string) {
    this.#file = join(outDir, 'first-pulls.txt');
  }

  /** Returns undefined if the consumer group has not pulled a message of the queue from any leader. */
  find(queue: GroupQueue): Position | undefined {
    const key = keyOf(queue);
    const known = this.#positions.get(key);
    if (known !== undefined || !existsSync(this.#file)) return known;
    const first = readFileSync(this.#file, 'utf8')
      .split('\n')
      .find((line) => line.startsWith(key));
    return first === undefined ? undefined : this.#add(key, Number(first.slice(key.length)));
  }

  /** Records the consumer group's first pull of the queue. */
  begin(queue: GroupQueue, offset: number): Position {
    appendFileSync(this.#file, `${keyOf(queue)}${offset}\n`);
    return this.#add(keyOf(queue), offset);
  }

  #add(key: string, processed: number): Position {
    const position = { pulled: 0, processed };
    this.#positions.set(key, position);
    return position;
  }
}
