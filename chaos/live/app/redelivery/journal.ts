// Brokers record here the redeliveries that leave no trace in the log: those to MQTT and classic consumers.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const fileName = 'redeliveries.txt';

export interface Redelivery {
  readonly topic: string;
  /** The message id or, for MQTT, the topic name and the offset. */
  readonly id: string;
}

export function appendToJournal(outDir: string, { topic, id }: Redelivery): void {
  appendFileSync(join(outDir, fileName), `${topic} ${Buffer.from(id).toString('base64')}\n`);
}

export function readJournal(outDir: string): readonly Redelivery[] {
  const file = join(outDir, fileName);
  const lines = existsSync(file) ? [...readFileSync(file, 'utf8').matchAll(/^(.+) (\S*)$/gmu)] : [];
  return lines.map(([, topic = '', id = '']) => ({ topic, id: Buffer.from(id, 'base64').toString() }));
}
