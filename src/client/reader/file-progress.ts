import { open, readFile, rename } from 'node:fs/promises';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { expect, named } from '../arguments/expect.ts';
import type { Position } from '../messages/message.ts';
import type { Progress } from './reader.ts';

type Topics = Readonly<Record<string, readonly Position[]>>;

/**
 * Returns a value for a reader's `progress` option, which saves the reader's positions in a JSON file. One file can hold any
 * number of topics, but only one process may use the file. If several processes read the same topic, give each process its own
 * file.
 */
export function fileProgress(path: string): Progress {
  expect('path', path, named('a file'));
  let known: Topics | undefined;
  let writing: Promise<void> = Promise.resolve();
  return {
    async load(topic) {
      known ??= await readTopics(path);
      return known[topic] ?? [];
    },
    save(topic, positions) {
      const write = async (): Promise<void> => {
        const topics = { ...(known ?? (await readTopics(path))), [topic]: positions };
        await replaceFile(path, `${JSON.stringify(topics)}\n`);
        known = topics;
      };
      writing = writing.then(write, write);
      return writing;
    },
  };
}

async function readTopics(path: string): Promise<Topics> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return {};
    throw error;
  }
  try {
    const topics: unknown = JSON.parse(text);
    if (isTopics(topics)) return topics;
    throw new Error('expected a list of positions for each topic');
  } catch (error) {
    const message = `${path} is not a valid progress file: ${toError(error).message}`;
    throw new FlotillaError('INVALID_ARGUMENT', message, { cause: error });
  }
}

function isTopics(value: unknown): value is Topics {
  return (
    isObject(value) && Object.values(value).every((list) => Array.isArray(list) && list.every(isPosition))
  );
}

function isPosition(value: unknown): value is Position {
  return isObject(value) && isOffset(value['queueId']) && isOffset(value['offset']);
}

function isOffset(value: unknown): boolean {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Replaces the file atomically, so that a crash leaves either the old or the new contents. */
async function replaceFile(path: string, text: string): Promise<void> {
  const draft = `${path}.new`;
  const file = await open(draft, 'w');
  try {
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(draft, path);
}
